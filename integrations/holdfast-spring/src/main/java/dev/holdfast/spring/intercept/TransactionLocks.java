package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spring.held.ExplicitHolds;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.HeldLocks.Grant;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Implements the methods of {@code Locks} that hand a lock to the current transaction. */
public final class TransactionLocks {

  private TransactionLocks() {}

  /** See {@code Locks.acquireForTransaction}. */
  public static Lease acquire(LockClient client, String name, Duration wait)
      throws InterruptedException {
    DistributedLock lock = client.lock(name);
    Objects.requireNonNull(wait, "wait");
    if (!ThreadTransaction.isOpen()) {
      throw noTransaction(name, "was not acquired");
    }
    LockId key = new LockId(client, name, false);
    String place = OpenTransactions.currentName();
    ExplicitHolds.checkReentry(key, /* fenced= */ false);
    Grant grant = HeldLocks.find(key, true);
    if (grant == null) {
      KeptLocks kept = KeptLocks.ofCurrentTransaction();
      Lease acquired = lock.acquire(wait);
      kept.releaseAtEnd(() ->
          ExplicitHolds.releaseWhenUnlocked(List.of(key), acquired, acquired::close, Lease::close));
      if (acquired instanceof StoreLease stored) {
        stored.markThreadOwned();
      }
      grant = new Grant(acquired, true);
      OpenTransactions.checkSnapshot(place, OpenTransactions.reporter(), /* refreshes= */ true);
    }
    KeptLocks.handOver(Map.of(key, grant), true, true);
    PersistenceContexts.refresh(place, new Object[0], false, false, OpenTransactions.reporter())
        .run(true);
    return grant.lease();
  }

  /** See {@code Locks.releaseAfterTransaction}. */
  public static void release(Lease lease) {
    releaseAfterTransaction(lease, lease::close);
  }

  /** See {@code Locks.unlockAfterTransaction}. */
  public static void unlock(DistributedLock lock) {
    Optional<Lease> lease = lock.currentLease();
    if (lease.isEmpty()) {
      throw new IllegalMonitorStateException(
          "Lock '%s' is not held by this thread: lock it before unlockAfterTransaction"
              .formatted(lock.name()));
    }
    releaseAfterTransaction(lease.get(), lock::unlock);
  }

  private static void releaseAfterTransaction(Lease lease, Runnable release) {
    if (!ThreadTransaction.isOpen()) {
      IllegalStateException refusal = noTransaction(lease.name(), "was released");
      try {
        release.run();
      } catch (RuntimeException failure) {
        refusal.addSuppressed(failure);
      }
      throw refusal;
    }
    KeptLocks kept = KeptLocks.ofCurrentTransaction();
    kept.releaseAtEnd(release);
    kept.requireAtCommit(lease);
    OpenTransactions.checkSnapshot(
        OpenTransactions.currentName(), OpenTransactions.reporter(), /* refreshes= */ false);
  }

  private static IllegalStateException noTransaction(String name, String outcome) {
    return new IllegalStateException(
        ("Lock '%s' %s: this thread has no open Spring transaction that could keep it. Call this"
                + " from a @Transactional method at READ_COMMITTED, through its proxy. With JPA or"
                + " MyBatis, use acquireForTransaction, which rereads entities and clears the session cache."
                + " Reactive transactions are not supported")
            .formatted(name, outcome));
  }
}
