package dev.holdfast.guard.fence;

import dev.holdfast.guard.testing.Wrapper;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.springframework.jdbc.datasource.AbstractDataSource;

/**
 * Lends real connections, and resets nothing when they return, so that it cannot hide a missing
 * rollback. A breakpoint runs before each statement, commit and rollback. Confined to one thread.
 */
final class CarelessPool extends AbstractDataSource implements AutoCloseable {

  interface Breakpoint {
    Breakpoint NONE = step -> {};

    /**
     * {@code step} is a statement's SQL, "commit", "rollback", or "setAutoCommit" if that commits.
     */
    void before(String step) throws SQLException;
  }

  Breakpoint breakpoint = Breakpoint.NONE;

  /** The method of a connection that has no effect, as with a wrapper that owns the transaction. */
  String ignoredMethod = "";

  /** Whether all borrowers get the same session. */
  boolean shares;

  private final String url;
  private final List<Connection> sessions = new ArrayList<>();
  private int loans;

  CarelessPool(String url) {
    this.url = url;
  }

  int loans() {
    return loans;
  }

  /** The driver's connection that the first borrower gets. The fence does not see its use. */
  Connection session() throws SQLException {
    return session(0);
  }

  private Connection session(int index) throws SQLException {
    if (index == sessions.size()) {
      sessions.add(DriverManager.getConnection(url));
    } else if (sessions.get(index).isClosed()) {
      sessions.set(index, DriverManager.getConnection(url));
    }
    return sessions.get(index);
  }

  /** Commits as a wrapper does, beneath the fence. */
  void commitUnseen() throws SQLException {
    breakpoint.before("commit");
    session().commit();
  }

  /** Commits whatever was left open, as a later borrower could. */
  void commitLeftovers() throws SQLException {
    for (Connection session : sessions) {
      if (!session.isClosed()) {
        session.setAutoCommit(true);
      }
    }
  }

  /** Borrowers must close their connections in reverse order. */
  @Override
  public Connection getConnection() throws SQLException {
    Connection session = session(shares ? 0 : loans);
    loans++;
    return Wrapper.proxy(
        Connection.class,
        (self, method, args) -> {
          String name = method.getName();
          if (name.equals("close")) {
            loans--;
            return null;
          }
          if (name.equals(ignoredMethod)) {
            return null;
          }
          if (name.equals("commit")
              || name.equals("rollback")
              || (name.equals("setAutoCommit") && (boolean) args[0] && !session.getAutoCommit())) {
            breakpoint.before(name);
          }
          Object result = Wrapper.forward(session, method, args);
          return result instanceof Statement
              ? watch(result, method.getReturnType(), sql(args, ""))
              : result;
        });
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return getConnection();
  }

  private Object watch(Object statement, Class<?> type, String preparedSql) {
    return Wrapper.proxy(
        type,
        (self, method, args) -> {
          if (method.getName().startsWith("execute")) {
            breakpoint.before(sql(args, preparedSql));
          }
          return Wrapper.forward(statement, method, args);
        });
  }

  private static String sql(Object[] args, String otherwise) {
    return args != null && args[0] instanceof String text ? text : otherwise;
  }

  @Override
  public void close() throws SQLException {
    for (Connection session : sessions) {
      session.close();
    }
  }
}
