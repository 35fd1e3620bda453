package dev.holdfast.verification.chaos;

/** What the target worker does while the locks' state moves to another server process. */
enum HolderState {
  /** It works under one lease throughout. */
  WORKING,
  /** It works under one lease, and cannot reach the servers. */
  CUT_OFF,
  /** It takes part in the normal handoffs. */
  CONTENDING;

  /** Returns the next state in the rotation for a fault that has been completed so many times. */
  static HolderState after(FaultKind kind, long completed) {
    if (kind.losesLeases()) {
      return values()[(int) (completed % values().length)];
    }
    return kind.movesLockState() && completed % 2 == 0 ? WORKING : CONTENDING;
  }
}
