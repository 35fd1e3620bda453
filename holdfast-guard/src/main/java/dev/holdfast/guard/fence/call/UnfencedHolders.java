package dev.holdfast.guard.fence.call;

import static java.util.stream.Collectors.partitioningBy;

import dev.holdfast.guard.fence.lease.DatabaseLock;
import dev.holdfast.guard.fence.lease.DatabaseLock.Wait;
import dev.holdfast.guard.fence.lease.LeaseKey;
import dev.holdfast.guard.fence.lease.ThreadLeases;
import dev.holdfast.guard.fence.protocol.Claim;
import dev.holdfast.guard.fence.protocol.StoreCheck.NamedLocks;
import dev.holdfast.sql.SqlBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Orders a fenced call's commits with those of unfenced holders of the same names. They store no
 * token, so the call takes and awaits the {@link DatabaseLock}, as they do. Confined to the call's
 * thread.
 */
public final class UnfencedHolders {
  private static final String BUSY =
      "another holder's transaction has the database's lock for it. That holder may be paused, or"
          + " its transaction has outlasted its lease time";

  private final FencedCall call;
  private final DatabaseLock lock;

  /** The locks that the thread has taken on other connections. It must not wait for itself. */
  private final List<DatabaseLock> own = new ArrayList<>(0);

  /** Create it before the thread's leases are hidden from Holdfast's own statements. */
  public UnfencedHolders(FencedCall call, DatabaseLock lock) {
    this.call = call;
    this.lock = lock;
    ThreadLeases thread = ThreadLeases.current();
    if (thread != null) {
      own.addAll(thread.takenEarly());
    }
    for (TrackedConnection connection : call.connections.toList()) {
      DatabaseLock taken = connection.guard.takenLock();
      if (taken != null) {
        own.add(taken);
      }
    }
    own.removeIf(lock::equals);
  }

  /** Whether an earlier holder of one of these calls' locks is committing now. */
  boolean isCommitting(List<FencedCall> calls, boolean readOnly) throws SQLException {
    return lock.awaitEarlierHolders(keys(calls), readOnly, Duration.ZERO, own) != Wait.NONE;
  }

  /** Waits for such commits. */
  public void await(List<FencedCall> calls, boolean readOnly) throws SQLException {
    if (lock.awaitEarlierHolders(keys(calls), readOnly, call.maxWait, own) == Wait.TIMED_OUT) {
      throw call.rejectAsTimedOut(BUSY);
    }
  }

  /** The flag tells whether the proxy will see the transaction end, and so can release a lock. */
  NamedLocks forCheck(boolean seesEnd) {
    return new NamedLocks() {
      private boolean isInBatch;

      @Override
      public void takeIn(SqlBatch batch, List<Claim> claims) {
        isInBatch = !claims.isEmpty() && lock.takeIn(batch, keys(claims));
      }

      @Override
      public void take(List<Claim> claims) throws SQLException {
        if (isInBatch || claims.isEmpty() || !(seesEnd || lock.endsWithTransaction())) {
          return;
        }
        // If another of the thread's transactions has a key, that keeps the next holder waiting.
        Map<Boolean, List<LeaseKey>> byOwn =
            keys(claims).stream()
                .collect(partitioningBy(key -> own.stream().anyMatch(it -> it.hasKeyOf(key))));
        var _ = lock.take(byOwn.getOrDefault(true, List.of()), Duration.ZERO);
        if (!lock.take(byOwn.getOrDefault(false, List.of()), call.maxWait)) {
          throw call.rejectAsTimedOut(BUSY);
        }
      }
    };
  }

  private static List<LeaseKey> keys(List<? extends Claim> claims) {
    return claims.stream().map(it -> ((FencedCall) it).key).toList();
  }
}
