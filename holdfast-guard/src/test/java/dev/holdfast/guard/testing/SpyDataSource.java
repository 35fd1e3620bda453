package dev.holdfast.guard.testing;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A data source between the pool and the driver that notifies a listener before each SQL statement
 * and commit.
 */
public final class SpyDataSource extends DriverManagerDataSource {

  public interface Listener {
    /**
     * Called before a step is sent to the database. {@code step} is a statement's SQL or "commit".
     */
    void before(String step, Connection connection) throws SQLException;
  }

  public static final Listener NONE = (step, connection) -> {};

  public volatile Listener listener = NONE;

  /** Runs before auto-commit is enabled, which commits the connection's open transaction. */
  public volatile Runnable beforeAutoCommit = () -> {};

  /** Whether it also sees the steps on an interface of the driver that {@code unwrap} returns. */
  public volatile boolean followsUnwrap;

  public SpyDataSource(String url) {
    super(url);
  }

  @Override
  public Connection getConnection() throws SQLException {
    Connection real = super.getConnection();
    return (Connection) spy(real, Connection.class, real, "");
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return getConnection();
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private Object spy(Object target, Class<?> type, Connection real, String preparedSql) {
    return Proxy.newProxyInstance(
        getClass().getClassLoader(),
        Connection.class.isAssignableFrom(type) || !(target instanceof Connection)
            ? new Class<?>[] {type}
            : new Class<?>[] {type, Connection.class},
        (proxy, method, args) -> {
          String sql = args != null && args[0] instanceof String text ? text : preparedSql;
          if (method.getName().equals("equals")) {
            return proxy == args[0];
          } else if (method.getName().equals("commit")) {
            listener.before("commit", real);
          } else if (method.getName().equals("setAutoCommit") && (boolean) args[0]) {
            beforeAutoCommit.run();
          } else if (method.getName().startsWith("execute")) {
            listener.before(sql, real);
          }
          try {
            Object result = method.invoke(target, args);
            if (followsUnwrap
                && method.getName().equals("unwrap")
                && result == real
                && args[0] instanceof Class<?> wanted
                && wanted.isInterface()) {
              return spy(real, wanted, real, "");
            }
            return Statement.class.isAssignableFrom(method.getReturnType())
                ? spy(result, method.getReturnType(), real, sql)
                : result;
          } catch (InvocationTargetException failure) {
            throw failure.getCause();
          }
        });
  }
}
