package dev.holdfast.guard.testing;

import java.sql.Connection;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Steps for the body of a {@code FencedDatabase} call. */
public final class Work {

  private Work() {}

  public static JdbcTemplate on(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
  }

  public static int deposit(Connection connection, String id) {
    int balance = Site.rows(on(connection)).get(id) + 1;
    on(connection).update("UPDATE account SET balance = ? WHERE id = ?", balance, id);
    return balance;
  }

  public static <T> T onAnotherThread(Callable<T> work) throws Exception {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(task).start();
    return task.get(1, TimeUnit.MINUTES);
  }
}
