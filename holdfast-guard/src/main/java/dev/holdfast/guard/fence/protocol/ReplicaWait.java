package dev.holdfast.guard.fence.protocol;

import java.sql.SQLException;

/**
 * The wait of one transaction until its read replica has caught up. It pauses between polls of the
 * replica, and rejects the claim when the time is up. Confined to the transaction's thread.
 *
 * <p>This class knows no primary. A subclass that does overrides the two methods that use them.
 */
public class ReplicaWait {

  static final String LAGS =
      "the read replica has not caught up with the primary, so it could return data that is older"
          + " than the lock";

  private static final long MAX_PAUSE_MILLIS = 50;

  private final Claim claim;
  private final long startNanos;
  private long pauseMillis = 1;

  public ReplicaWait(Claim claim) {
    this.claim = claim;
    this.startNanos = claim.ageNanos();
  }

  /** Records the tokens, through other connections, on the servers that this one may follow. */
  public void recordOnPrimaries() throws SQLException {}

  /**
   * Records or reads the guard rows on the default target of each other data source.
   *
   * @param anyDatabase whether to include those whose database has another name
   */
  public void consultPrimaries(boolean anyDatabase) throws SQLException {}

  /** Waits before the next poll, or rejects the claim for this reason if its time is up. */
  public final void pause(String reason) throws SQLException {
    if (!tryPause()) {
      throw claim.rejectAsTimedOut(reason);
    }
  }

  /** Like {@link #pause}, but returns false if the time is up. */
  final boolean tryPause() throws SQLException {
    if (claim.ageNanos() - startNanos >= claim.maxWait.toNanos()) {
      return false;
    }
    try {
      claim.clock.sleep(pauseMillis);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw claim.rejectAsTimedOut("it was interrupted while it waited for the database");
    }
    afterPause(pauseMillis);
    pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
    claim.requireLeases();
    return true;
  }

  /** The pause starts at 1 ms and doubles. */
  protected void afterPause(long millis) throws SQLException {}
}
