package dev.holdfast.jdbc.state;

/**
 * Brings a row up to date without executing a command. The {@link MutableRow} has already dropped
 * its expired entries.
 */
public final class Cleanup {

  private Cleanup() {}

  /**
   * Grants the waiters that can now proceed, or removes a latch that ended long ago.
   *
   * @return whether the row has changed
   */
  public static boolean apply(MutableRow row) {
    WriteTurns.removeExpired(row);
    if (row.key().hasQueue()) {
      LockRules.grantWaiters(row);
    } else if (row.key().isLatch()) {
      LatchRules.removeExpiredRound(row);
    }
    return row.hasChanged();
  }
}
