package dev.holdfast.guard.fence.lease;

import dev.holdfast.guard.fence.lease.GuardedLease.Policy;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one transaction has done under which leases. A statement in auto-commit mode counts as a
 * transaction. Like the connection, it is used by one thread at a time.
 */
final class GuardedTransaction {
  final ThreadLeases thread;

  /** The leases that its commit needs. */
  final Set<GuardedLease> needed = new LinkedHashSet<>(2);

  private final Set<GuardedLease> seen = new HashSet<>(2);
  private final Set<GuardedLease> written = new LinkedHashSet<>(2);

  /** The leases whose previous holders may have committed after its snapshot. */
  private final Set<GuardedLease> newerThanSnapshot = new HashSet<>(0);

  // The positions in the thread's leases up to which each kind of statement was noted.
  private long statementOrder;
  private long oldReadOrder;
  private long possibleWriteOrder;
  private long writeOrder;
  private long expiryOrder;

  /** The lease under which it has written after a query of an old snapshot, if any. */
  @Nullable GuardedLease writtenAfterOldRead;

  /** Null until it was asked whether its isolation level keeps a snapshot. */
  @Nullable Boolean keepsSnapshot;

  /** Whether it has passed the check, and has run no statement since. */
  boolean isChecked;

  /** How many leases have had their database locks from their first statement on. */
  int takenEarly;

  /** How many of the {@link #needed} leases the store has confirmed before a write. */
  int checkedAhead;

  GuardedTransaction(ThreadLeases thread) {
    this.thread = thread;
  }

  /** The same transaction, for the statements under other leases. */
  GuardedTransaction continueUnder(ThreadLeases next) {
    newerThanSnapshot.forEach(it -> thread.oldReads.remove(it, this));
    GuardedTransaction continued = new GuardedTransaction(next);
    continued.needed.addAll(needed);
    continued.seen.addAll(seen);
    continued.written.addAll(written);
    continued.newerThanSnapshot.addAll(newerThanSnapshot);
    continued.writtenAfterOldRead = writtenAfterOldRead;
    continued.takenEarly = takenEarly;
    return continued;
  }

  /** The leases that no statement has run under since code began to use them. */
  List<GuardedLease> unnoted() {
    return thread.since(statementOrder);
  }

  /** Notes a statement under these leases, and returns those that are new to the transaction. */
  List<GuardedLease> onStatement(List<GuardedLease> leases, boolean isOpen) {
    statementOrder = thread.lastOrder;
    leases.forEach(it -> it.onStatement(isOpen));
    List<GuardedLease> added = leases.stream().filter(it -> !seen.contains(it)).toList();
    seen.addAll(added);
    return added;
  }

  void markNewerThanSnapshot(List<GuardedLease> leases) {
    newerThanSnapshot.addAll(leases);
  }

  boolean hasUnnotedOldSnapshot() {
    return !newerThanSnapshot.isEmpty() && oldReadOrder != thread.lastOrder;
  }

  void onSnapshotRead() {
    for (GuardedLease lease : thread.since(oldReadOrder)) {
      if (newerThanSnapshot.contains(lease) && lease.isInUse() && !lease.allowsOldSnapshot()) {
        thread.oldReads.put(lease, this);
      }
    }
    oldReadOrder = thread.lastOrder;
  }

  /**
   * The leases that may be cooldowns, and that this method has not returned since their use began.
   */
  List<GuardedLease> mayExpire() {
    List<GuardedLease> leases = thread.since(expiryOrder);
    expiryOrder = thread.lastOrder;
    return leases.isEmpty()
        ? leases
        : leases.stream().filter(it -> it.policy() == Policy.MAY_EXPIRE).toList();
  }

  void onPossibleWrite(boolean isOpen) {
    List<GuardedLease> leases = thread.since(possibleWriteOrder);
    possibleWriteOrder = thread.lastOrder;
    if (isOpen) {
      leases.forEach(GuardedLease::onPossibleWrite);
    }
    needed.addAll(leases);
  }

  void onWrite() {
    for (GuardedLease lease : thread.since(writeOrder)) {
      if (written.add(lease)) {
        lease.onWrite();
      }
    }
    writeOrder = thread.lastOrder;
  }

  /** The last step, which can release locks. */
  void end() {
    newerThanSnapshot.forEach(it -> thread.oldReads.remove(it, this));
    written.forEach(GuardedLease::onWriteEnded);
  }
}
