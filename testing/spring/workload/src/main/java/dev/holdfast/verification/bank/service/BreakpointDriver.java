package dev.holdfast.verification.bank.service;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Properties;
import java.util.logging.Logger;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A JDBC driver that delegates to the real one, and can stall a transaction at {@link
 * Breakpoint#BEFORE_COMMIT}. Holdfast makes its last fencing token check in a wrapper around the
 * pool's connections. Only code below the pool, such as a driver, can stall the commit after that
 * check.
 */
public final class BreakpointDriver implements Driver {

  /**
   * Holds a pending action. It is a transaction synchronization only so that Spring discards it
   * when the transaction ends.
   */
  private record BeforeCommit(Runnable action) implements TransactionSynchronization {}

  /** Runs the action just before the current transaction's commit is sent to the database. */
  static void beforeCommit(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(new BeforeCommit(action));
  }

  @Override
  public Connection connect(String url, Properties info) throws SQLException {
    Connection target = DriverManager.getConnection(url, info);
    return (Connection)
        Proxy.newProxyInstance(
            BreakpointDriver.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("commit")) {
                runActions();
              }
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            });
  }

  private static void runActions() {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      for (var synchronization : TransactionSynchronizationManager.getSynchronizations()) {
        if (synchronization instanceof BeforeCommit beforeCommit) {
          beforeCommit.action().run();
        }
      }
    }
  }

  @Override
  public boolean acceptsURL(String url) {
    return true;
  }

  @Override
  public DriverPropertyInfo[] getPropertyInfo(String url, Properties info) {
    return new DriverPropertyInfo[0];
  }

  @Override
  public int getMajorVersion() {
    return 1;
  }

  @Override
  public int getMinorVersion() {
    return 0;
  }

  @Override
  public boolean jdbcCompliant() {
    return false;
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    throw new SQLFeatureNotSupportedException();
  }
}
