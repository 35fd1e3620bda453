package dev.holdfast.guard.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.holdfast.LockClient;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;

class EndedTransactionTest {

  /** The fenced connection, until the wrapper has rolled it back. */
  private final AtomicReference<Connection> toRollBack = new AtomicReference<>();

  @Test
  void rollbackDuringTheCheck_failsTheCall() throws Exception {
    JdbcDataSource h2 = new JdbcDataSource();
    h2.setURL("jdbc:h2:mem:" + UUID.randomUUID());
    try (Connection admin = h2.getConnection();
        Statement statement = admin.createStatement();
        LockClient locks = LockClient.connect("memory:")) {
      statement.execute("CREATE TABLE deposit (amount INT)");
      JdbcGuard.create().createTable(admin);
      FencedDatabase database =
          FencedDatabase.of(
              proxy(
                  DataSource.class,
                  (self, method, args) ->
                      method.invoke(h2, args) instanceof Connection real
                          ? rollingBackInCheck(real)
                          : method.invoke(h2, args)));

      assertThatIllegalStateException()
          .isThrownBy(() ->
              database.run(
                  locks.lock("a"),
                  connection -> {
                    try (Statement insert = connection.createStatement()) {
                      insert.execute("INSERT INTO deposit VALUES (1)");
                    }
                    toRollBack.set(connection);
                  }));

      assertThat(toRollBack).hasValue(null);
      try (ResultSet rows = statement.executeQuery("SELECT * FROM deposit")) {
        assertThat(rows.next()).isFalse();
      }
    }
  }

  private Connection rollingBackInCheck(Connection real) {
    return proxy(
        Connection.class,
        (self, method, args) -> {
          Connection fenced =
              method.getName().equals("prepareStatement") ? toRollBack.getAndSet(null) : null;
          if (fenced != null) {
            fenced.rollback();
          }
          return method.invoke(real, args);
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            EndedTransactionTest.class.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
