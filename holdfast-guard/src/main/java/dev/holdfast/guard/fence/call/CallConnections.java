package dev.holdfast.guard.fence.call;

import dev.holdfast.Lease;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The open connections of a fenced call and of the calls nested in it, and how their transactions
 * affect each other. Confined to the calls' thread, except that another thread may close a
 * connection.
 */
public final class CallConnections {

  private final Set<TrackedConnection> open = ConcurrentHashMap.newKeySet();

  /** The data sources that have lent a connection with a transaction already open. */
  private final Set<DataSource> sharing = ConcurrentHashMap.newKeySet();

  /** The last one whose read-only flag the application has set. It may have run no statement. */
  private volatile @Nullable TrackedConnection lastReadOnly;

  /** Whether a checked transaction was left to a wrapper, and may still hold its row locks. */
  private boolean handedOver;

  /** Whether Holdfast has run a query since the application's last statement. */
  private boolean previousResultLost;

  void add(TrackedConnection connection) {
    open.add(connection);
  }

  void remove(TrackedConnection connection) {
    open.remove(connection);
  }

  public List<TrackedConnection> toList() {
    return open.isEmpty() ? List.of() : List.copyOf(open);
  }

  public Stream<TrackedConnection> stream() {
    return open.stream();
  }

  void markReadOnly(TrackedConnection connection) {
    lastReadOnly = connection;
  }

  /**
   * Whether a wrapper has lent the same session twice, and the application has set its read-only
   * flag through the other handle.
   */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  boolean sharesReadOnlyFlag(TrackedConnection own) {
    TrackedConnection other = lastReadOnly;
    if (other == null || !other.isReadOnly() || other.source != own.source) {
      return false;
    }
    try {
      Connection session = own.target.unwrap(Connection.class);
      return session != null
          && session == other.target.unwrap(Connection.class)
          && own.target.isReadOnly();
    } catch (SQLException | RuntimeException closedOrOpaque) {
      return false;
    }
  }

  void markSharing(DataSource source) {
    sharing.add(source);
  }

  boolean isSharing(DataSource source) {
    return sharing.contains(source);
  }

  void markHandedOver() {
    handedOver = true;
  }

  boolean hasHandedOver() {
    return handedOver;
  }

  /** Called before a query of Holdfast's, or else before a statement of the application. */
  void beforeQuery(boolean ofHoldfast) {
    previousResultLost = ofHoldfast;
  }

  boolean isPreviousResultLost() {
    return previousResultLost;
  }

  /** The call with this lease and mode that has joined one of the open transactions, if any. */
  @Nullable FencedCall joinedCallOf(Lease lease, boolean exclusive) {
    for (TrackedConnection connection : open) {
      FencedCall last = connection.transaction().joinedCall();
      FencedCall found = last == null ? null : last.callChain.find(lease, exclusive);
      if (found != null && found.exclusive == exclusive) {
        return found;
      }
    }
    return null;
  }

  /** The open transactions of the other connections from the same data source. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  List<FencedTransaction> siblingsOf(TrackedConnection own) {
    return stream()
        .filter(it -> it != own && it.source == own.source)
        .map(TrackedConnection::transaction)
        .toList();
  }

  /**
   * Whether updating the call's guard row would fail another transaction, which is above READ
   * COMMITTED, or would wait for one that has locked the row before a write.
   */
  boolean updateWouldDisturbAnother(TrackedConnection own, FencedCall call, SqlDialect dialect) {
    boolean conflicts = !dialect.has(Trait.LOCKS_IGNORE_SNAPSHOT);
    return stream()
        .filter(it -> it != own && it.transaction().fences(call))
        .anyMatch(it ->
            it.transaction().checks.isCheckedAhead()
                || (conflicts && isolationKeepsSnapshot(it.target)));
  }

  public static boolean isolationKeepsSnapshot(Connection connection) {
    try {
      return connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED;
    } catch (SQLException broken) {
      // The transaction can no longer commit, so its snapshot does not matter.
      return false;
    }
  }
}
