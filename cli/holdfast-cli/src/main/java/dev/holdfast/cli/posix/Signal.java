package dev.holdfast.cli.posix;

/** The signals that {@code holdfast run} receives or sends. */
public enum Signal {
  HUP(1),
  INT(2),
  QUIT(3),
  ABRT(6),
  KILL(9),
  USR1(10),
  USR2(12),
  ALRM(14),
  TERM(15),
  CONT(18),
  WINCH(28),
  PWR(30);

  private final int number;

  Signal(int number) {
    this.number = number;
  }

  /** The number on Linux. */
  public int number() {
    return number;
  }

  /** Whether this signal is in the given bit mask, in the format of {@code /proc}. */
  public boolean isIn(long mask) {
    return (mask & (1L << (number - 1))) != 0;
  }

  /** Whether this signal makes {@code holdfast run} exit while it is still waiting for the lock. */
  public boolean abortsLockWait() {
    return this != USR1 && this != USR2 && this != CONT && this != WINCH;
  }
}
