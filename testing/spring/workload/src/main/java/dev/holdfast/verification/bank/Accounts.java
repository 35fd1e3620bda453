package dev.holdfast.verification.bank;

/**
 * The account ids of the bank chaos test, in three groups that never exchange money: shared
 * accounts, accounts for transfers that the test stalls during a fault, and accounts private to one
 * service instance.
 */
final class Accounts {

  /** Ids below this are contended by all instances. */
  static final int SHARED_COUNT = 8;

  private static final int FIRST_PRIVATE = SHARED_COUNT + 3 * BankOptions.MAX_STALLED;

  private Accounts() {}

  /**
   * Returns the first of three consecutive accounts that are reserved for one stalled transfer: the
   * payer, the stalled transfer's payee, and the payee of the payer's next transfer. No other
   * traffic uses them, so the result of the fault is deterministic.
   */
  static int firstForStalledTransfer(int index) {
    return SHARED_COUNT + 3 * index;
  }

  /**
   * Returns the first of two consecutive accounts that are private to one instance. A fault in
   * another instance must not block them.
   */
  static int firstPrivateTo(int instance) {
    return FIRST_PRIVATE + 2 * instance;
  }

  static int count(int instances) {
    return firstPrivateTo(instances);
  }
}
