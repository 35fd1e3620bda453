package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.spring.jpa.EntityWatch;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a caller's transaction from working under a fenced lock that cannot join it. The lock still
 * protects other transactions, such as one with {@code REQUIRES_NEW}. Confined to the thread.
 *
 * @param entities the transaction's persistence contexts, which the lock has not refreshed
 */
record Exclusion(
    FencedLease lease,
    TransactionProtection transaction,
    String reason,
    @Nullable EntityWatch entities) {

  /** With open-in-view, the stale entities outlast the transaction. */
  void beforeStatement(TrackedConnection connection) throws SQLException {
    if (transaction.runsOn(connection) || (entities != null && entities.isBound())) {
      throw lease.refuse(reason);
    }
  }

  /** JPA postpones its writes, possibly until after the unlock. Returns the refusal, if any. */
  @Nullable RuntimeException checkEntities() {
    return entities != null && entities.mayHaveChanges()
        ? transaction.refuse(lease.refuse(reason))
        : null;
  }

  void end() {
    RuntimeException refusal = checkEntities();
    if (entities != null) {
      if (refusal != null) {
        var _ = entities.discard(/* lockIsLost= */ true);
      }
      entities.end();
    }
    if (refusal != null) {
      throw refusal;
    }
  }
}
