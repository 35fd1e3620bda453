package dev.holdfast.jdbc.state;

/** The rule of a change that has no command of its own. */
public final class Cleanup {

  private Cleanup() {}

  /**
   * Grants the units that ended entries have freed, or removes a latch's expired round.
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
