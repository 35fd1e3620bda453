package dev.holdfast.guard.fence;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Paces and bounds the polling of a replica. Confined to the claim's thread. */
final class ReplicaWait {

  // The pause starts at 1 ms and doubles. When it reaches the first value, the token may have gone
  // to a primary that does not feed this replica.
  private static final long RECORD_AGAIN_AT_MILLIS = 16;
  private static final long MAX_PAUSE_MILLIS = 50;

  private final Claim claim;
  private final long start = System.nanoTime();
  private long pauseMillis = 1;

  ReplicaWait(Claim claim) {
    this.claim = claim;
  }

  /** Sleeps before the next poll, or rejects the claim for this reason if its time is up. */
  void pause(String reason, Use.@Nullable Primaries primaries) throws SQLException {
    if (System.nanoTime() - start >= claim.maxWait.toNanos()) {
      throw claim.rejectAsTimedOut(reason);
    }
    try {
      Thread.sleep(pauseMillis);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw claim.rejectAsTimedOut("it was interrupted while it waited for the read replica");
    }
    if (primaries != null && pauseMillis == RECORD_AGAIN_AT_MILLIS) {
      primaries.recordAgain();
    }
    pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
    claim.requireLeases();
  }
}
