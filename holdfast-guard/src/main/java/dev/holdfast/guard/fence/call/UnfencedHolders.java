package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.lease.DatabaseLock;
import dev.holdfast.guard.fence.lease.DatabaseLock.Wait;
import dev.holdfast.guard.fence.lease.LeaseKey;
import dev.holdfast.guard.fence.lease.ThreadLeases;
import dev.holdfast.guard.fence.protocol.Claim;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Orders a fenced call's commits with those of unfenced holders of the same names. They store no
 * token, so the call takes and awaits the {@link DatabaseLock}, as they do. Confined to the call's
 * thread.
 */
public final class UnfencedHolders {
  private static final String BUSY =
      "another transaction has the database's lock for it. That may be a paused holder's, which the"
          + " fencing idle-timeout can end, or one that a wrapper has yet to commit";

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

  /**
   * Waits for earlier holders' commits.
   *
   * @param claims the last calls of the chain
   * @return whether one was in progress
   */
  public boolean await(List<FencedCall> claims, boolean readOnly) throws SQLException {
    Wait wait = lock.awaitEarlierHolders(keys(claims), readOnly, call.maxWait, own);
    if (wait == Wait.TIMED_OUT) {
      throw call.rejectAsTimedOut(BUSY);
    }
    return wait == Wait.ENDED;
  }

  /** The flag tells whether the proxy will see the transaction end, and so can release a lock. */
  void take(List<Claim> claims, boolean seesEnd) throws SQLException {
    // If another of the thread's transactions has the lock, that keeps the next holder waiting.
    Duration wait = own.isEmpty() ? call.maxWait : Duration.ZERO;
    if ((seesEnd || lock.endsWithTransaction())
        && !lock.take(keys(claims), wait)
        && own.isEmpty()) {
      throw call.rejectAsTimedOut(BUSY);
    }
  }

  private static List<LeaseKey> keys(List<? extends Claim> claims) {
    return claims.stream().map(it -> ((FencedCall) it).key).toList();
  }
}
