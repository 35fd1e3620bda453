package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.lease.CommitGuard;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.support.Libraries;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionManager;

/** What the proxies see of Spring's transactions. Needs spring-jdbc. */
public final class TransactionConnections {
  private TransactionConnections() {}

  /** Null unless it is a JDBC or JPA manager that has one. */
  static @Nullable DataSource dataSource(TransactionManager manager) {
    return manager instanceof DataSourceTransactionManager jdbc
        ? jdbc.getDataSource()
        : Libraries.JPA ? Jpa.dataSource(manager) : null;
  }

  /** Gives a JDBC manager a proxy if its data source is not a bean that has one. */
  public static void track(TransactionManager manager) {
    if (manager instanceof DataSourceTransactionManager jdbc) {
      DataSource source = jdbc.getDataSource();
      if (source != null
          && DataSourceProxy.needsProxy(source)
          && !DataSourceProxy.isAlwaysFenced(source)) {
        jdbc.setDataSource(DataSourceProxy.of(source));
      }
    }
  }

  /** Whether the manager's statements and commits pass a proxy. Logs the consequence if not. */
  public static boolean areTracked(TransactionManager manager) {
    DataSource source = dataSource(manager);
    boolean tracked =
        source instanceof FencedDataSource
            || (source != null && DataSourceProxy.isAlwaysFenced(source));
    if (!tracked) {
      System.getLogger(TransactionConnections.class.getName())
          .log(
              Level.INFO,
              "Holdfast may not see the commits of {0}, because it does not commit through a data"
                  + " source bean. They are checked against the lease, but a holder that pauses"
                  + " after that check can overwrite the next holder''s update",
              manager.getClass().getName());
    }
    return tracked;
  }

  /**
   * Whether the thread's transaction has written after this {@link System#nanoTime}, or has run a
   * query and has entities to flush.
   */
  public static boolean haveWorkSince(long nanos) {
    try {
      for (Connection connection : Snapshots.boundConnections()) {
        FencedConnection proxy = FencedManager.proxyIn(connection);
        CommitGuard guard = proxy == null ? null : proxy.tracked().guard;
        if (guard != null
            && (guard.hasWrittenSince(nanos)
                || (guard.hasRunSince(nanos) && PersistenceContexts.hasChanges()))) {
          return true;
        }
      }
      return false;
    } catch (SQLException broken) {
      // The transaction can no longer commit.
      return false;
    }
  }
}
