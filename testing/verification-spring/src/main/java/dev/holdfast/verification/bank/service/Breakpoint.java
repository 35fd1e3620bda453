package dev.holdfast.verification.bank.service;

/** Where in its transaction a transfer waits, so that a fault can target that point. */
public enum Breakpoint {
  /** It does not wait. */
  NONE,
  /** It has read both balances and written nothing. */
  BEFORE_FLUSH,
  /** It has updated both accounts, so their rows are locked. */
  AFTER_FLUSH,
  /** It has passed Holdfast's last check; only the JDBC commit remains. */
  BEFORE_COMMIT;

  /** The line that an instance prints when a transfer starts to wait. */
  public static String reachedLine(long transfer) {
    return "breakpoint " + transfer;
  }
}
