package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.intercept.HeldLocks.Grant;
import dev.holdfast.spring.intercept.HeldLocks.LockId;
import dev.holdfast.spring.jpa.PersistenceContexts;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/** Implements the methods of {@link Locks} that hand a lock to the current transaction. */
public final class TransactionLocks {

  private TransactionLocks() {}

  /** See {@link Locks#acquireForTransaction}. */
  public static Lease acquire(LockClient client, String name, Duration wait)
      throws InterruptedException {
    DistributedLock lock = client.lock(name);
    Objects.requireNonNull(wait, "wait");
    if (!OpenTransactions.isOpen()) {
      throw noTransaction(name, "was not acquired");
    }
    LockId key = new LockId(client, name, false);
    Grant grant = HeldLocks.find(key, true);
    if (grant == null) {
      KeptLocks kept = KeptLocks.ofCurrentTransaction();
      Lease acquired = lock.acquire(wait);
      kept.releaseAtEnd(acquired::close);
      grant = new Grant(acquired, true);
      OpenTransactions.checkSnapshot(OpenTransactions.currentName());
    }
    KeptLocks.handOver(Map.of(key, grant), true, true);
    PersistenceContexts.refresh(OpenTransactions.currentName(), new Object[0], false).run(true);
    return grant.lease();
  }

  /** See {@link Locks#releaseAfterTransaction}. */
  public static void release(Lease lease) {
    releaseAfterTransaction(lease, lease::close);
  }

  /** See {@link Locks#unlockAfterTransaction}. */
  public static void unlock(DistributedLock lock) {
    releaseAfterTransaction(
        lock.currentLease()
            .orElseThrow(
                () ->
                    new IllegalMonitorStateException(
                        "Lock '%s' is not held by this thread: lock it before unlockAfterTransaction"
                            .formatted(lock.name()))),
        lock::unlock);
  }

  private static void releaseAfterTransaction(Lease lease, Runnable release) {
    if (!OpenTransactions.isOpen()) {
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
    OpenTransactions.checkSnapshot(OpenTransactions.currentName());
  }

  private static IllegalStateException noTransaction(String name, String outcome) {
    return new IllegalStateException(
        ("Lock '%s' %s: this thread has no open Spring transaction that could keep it. Call this"
                + " from a @Transactional method, through its proxy. Reactive transactions are not"
                + " supported")
            .formatted(name, outcome));
  }
}
