package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.CallConnections;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.support.Switches;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Determines whether the calling thread's transaction may be reading from an old snapshot.
 * Acquiring a lock does not refresh a snapshot. Needs spring-jdbc.
 */
public final class Snapshots {

  /** How to avoid a snapshot that is older than the lock. */
  public static final String ADVICE =
      "Acquire the lock before the transaction's first statement, or give the caller"
          + " @Transactional(isolation = READ_COMMITTED). "
          + Switches.READ_COMMITTED_POOL;

  private Snapshots() {}

  /**
   * Whether the transaction is known to have run no statement. Only a {@code FencedConnection}
   * proxy tracks statements, so this returns false if a connection has no such proxy.
   */
  public static boolean isTransactionUnused() {
    List<Connection> connections = boundConnections();
    return !connections.isEmpty()
        && connections.stream()
            .map(FencedConnection::of)
            .allMatch(it -> it != null && !it.tracked().transaction().hasRunStatements());
  }

  /** Whether one of the transaction's connections lacks the proxy that tracks its statements. */
  public static boolean hasUntrackedConnection() {
    return boundConnections().stream().anyMatch(it -> FencedConnection.of(it) == null);
  }

  /** Whether the isolation level is above READ COMMITTED. May cost a round trip. */
  public static boolean isolationKeepsSnapshot() {
    return boundConnections().stream().anyMatch(CallConnections::isolationKeepsSnapshot);
  }

  /** Whether a statement on one of the thread's connections would need a commit. */
  public static boolean isAutoCommitOff() {
    try {
      for (Connection connection : boundConnections()) {
        if (!connection.getAutoCommit()) {
          return true;
        }
      }
      return false;
    } catch (SQLException broken) {
      return false;
    }
  }

  private static List<Connection> boundConnections() {
    return List.copyOf(TransactionSynchronizationManager.getResourceMap().values()).stream()
        .filter(it -> it instanceof ConnectionHolder && !(it instanceof BoundConnection))
        .map(ConnectionHolder.class::cast)
        .filter(holder -> holder.getConnectionHandle() != null)
        .map(ConnectionHolder::getConnection)
        .toList();
  }
}
