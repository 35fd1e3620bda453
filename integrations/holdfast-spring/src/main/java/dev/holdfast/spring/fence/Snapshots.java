package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.CallConnections;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.spring.support.Switches;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Determines whether the calling thread's transaction may be reading from an old snapshot.
 * Acquiring a lock does not refresh a snapshot. Needs spring-jdbc.
 */
public final class Snapshots {

  private Snapshots() {}

  /** Why a fenced call cannot join the connection's transaction; null if it can. */
  static @Nullable String reasonNotToJoin(FencedConnection connection) throws SQLException {
    if (!connection.tracked().transaction().hasRunStatements()) {
      return null;
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      return "its caller's read-only transaction has already run a statement, and cannot record a"
          + " fencing token. Acquire the lock before that statement";
    }
    return connection.target.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED
        ? "its caller's transaction has already run a statement at REPEATABLE READ or SERIALIZABLE,"
            + " so its snapshot may be older than the lock. If the thread held the lock before, move"
            + " that statement into the fenced call. Acquire the lock before the transaction's first"
            + " statement, or give the caller @Transactional(isolation = READ_COMMITTED). "
            + Switches.READ_COMMITTED_POOL
            + ". In a @Transactional test, add holdfast-spring-boot-starter-test"
        : null;
  }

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

  /** Whether the isolation level is above READ COMMITTED. May cost a round trip. */
  public static boolean isolationKeepsSnapshot() {
    return boundConnections().stream().anyMatch(CallConnections::isolationKeepsSnapshot);
  }

  static List<Connection> boundConnections() {
    return List.copyOf(TransactionSynchronizationManager.getResourceMap().values()).stream()
        .filter(it -> it instanceof ConnectionHolder && !(it instanceof BoundConnection))
        .map(ConnectionHolder.class::cast)
        .filter(holder -> holder.getConnectionHandle() != null)
        .map(ConnectionHolder::getConnection)
        .toList();
  }
}
