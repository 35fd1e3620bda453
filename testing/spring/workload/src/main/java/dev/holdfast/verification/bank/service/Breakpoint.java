package dev.holdfast.verification.bank.service;

/** Where in its transaction a transfer waits, so that a fault can target that point. */
public enum Breakpoint {
  /** The transfer does not wait. */
  NONE,
  /** The transfer has read both balances and written nothing. */
  BEFORE_FLUSH,
  /** The transfer has updated both accounts, so their rows are locked. */
  AFTER_FLUSH,
  /** The transfer has passed Holdfast's last fencing token check; only the JDBC commit remains. */
  BEFORE_COMMIT;

  /** The line that an instance prints when a transfer starts to wait. */
  public static String reachedLine(long transferId) {
    return "breakpoint " + transferId;
  }
}
