package dev.holdfast.spring.template;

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

/**
 * Implements {@code Locks.acquireForTransaction}, which hands a lock to the current transaction.
 */
public final class TransactionLocks {

  private TransactionLocks() {}

  public static Lease acquire(LockClient client, String name, Duration wait)
      throws InterruptedException {
    DistributedLock lock = client.lock(name);
    Objects.requireNonNull(wait, "wait");
    if (!ThreadTransaction.isOpen()) {
      throw new IllegalStateException(
          ("Lock '%s' was not acquired: this thread has no open Spring transaction that could keep it. Call"
                  + " this from a @Transactional method at READ_COMMITTED, through its proxy."
                  + " Reactive transactions are not supported")
              .formatted(name));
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
      OpenTransactions.checkSnapshot(place, OpenTransactions.reporter());
    }
    KeptLocks.handOver(Map.of(key, grant), true, true);
    PersistenceContexts.refresh(place, new Object[0], false, false, OpenTransactions.reporter())
        .run(true);
    return grant.lease();
  }
}
