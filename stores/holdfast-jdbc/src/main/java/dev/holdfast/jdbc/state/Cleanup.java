package dev.holdfast.jdbc.state;

/**
 * Brings a row up to date without executing a command. The {@link Draft} has already dropped its
 * expired entries.
 */
public final class Cleanup {

  private Cleanup() {}

  /**
   * Grants the waiters that can now proceed, or removes a latch that ended long ago.
   *
   * @return whether the row has changed
   */
  public static boolean apply(Draft draft) {
    WriteTurns.removeExpired(draft);
    if (draft.key().hasQueue()) {
      LockRules.grantWaiters(draft);
    } else if (draft.key().isLatch()) {
      LatchRules.removeExpiredRound(draft);
    }
    return draft.hasChanged();
  }
}
