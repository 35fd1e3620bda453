package dev.holdfast.tck.steps;

import dev.holdfast.jdbc.Proxies;
import dev.holdfast.jdbc.SpiStores;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.testing.server.DatabaseProgram;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/** Each statement is a step. */
final class SteppedDatabase implements SteppedServer {

  private final SpiStores stores;

  SteppedDatabase(DatabaseProgram program) {
    stores = new SpiStores(program);
  }

  @Override
  public LockStore directStore(StoreContext context) throws SQLException {
    return stores.create(context, UnaryOperator.identity());
  }

  @Override
  public LockStore interceptedStore(StoreContext context, Supplier<StepFault> faults)
      throws SQLException {
    return stores.create(context, source -> intercept(DataSource.class, source, faults));
  }

  private static <T> T intercept(Class<T> type, T target, Supplier<StepFault> faults) {
    return Proxies.proxy(
        type,
        (self, method, arguments) -> {
          StepFault fault = method.getName().startsWith("execute") ? faults.get() : StepFault.NONE;
          Object result =
              switch (fault) {
                case NONE -> Proxies.invoke(target, method, arguments);
                case TIMEOUT ->
                    throw new SQLException("I/O error", "08006", new SocketTimeoutException());
                case LOST_REQUEST -> throw new SQLException("Connection reset", "08006");
                case LOST_RESPONSE -> {
                  Proxies.invoke(target, method, arguments);
                  throw new SQLException("Connection reset", "08006");
                }
                case REJECTION -> throw new SQLException("Deadlock detected", "40P01");
              };
          if (target instanceof DataSource && result instanceof Connection connection) {
            return intercept(Connection.class, connection, faults);
          }
          return result instanceof PreparedStatement statement
              ? intercept(PreparedStatement.class, statement, faults)
              : result;
        });
  }

  @Override
  public void close() {
    stores.close();
  }
}
