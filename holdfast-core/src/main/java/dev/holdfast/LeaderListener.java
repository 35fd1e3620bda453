package dev.holdfast;

/**
 * Receives leadership changes: see {@link LeaderElection#observe}. One call at a time, on the
 * client's callback executor; an exception that it throws is logged.
 */
@FunctionalInterface
public interface LeaderListener {

  /**
   * Called when a new term is observed.
   *
   * @param leader who leads
   */
  void onLeader(Leader leader);

  /** Called when there is no leader. */
  default void onVacancy() {}

  /**
   * Called once when the leader cannot be determined. After recovery, the current leader is
   * reported again.
   *
   * @param failure the cause
   */
  default void onUnknown(HoldfastException failure) {}
}
