package dev.holdfast.verification.bank;

/**
 * The account ids of the bank chaos test, in three groups that never exchange money: shared
 * accounts, accounts for transfers that are stalled during a fault, and accounts private to one
 * service instance.
 */
final class Accounts {

  /** Ids below this are contended by all instances. */
  static final int SHARED_COUNT = 8;

  private static final int FIRST_PRIVATE = SHARED_COUNT + 3 * BankOptions.MAX_STALLED;

  private Accounts() {}

  /**
   * Returns the first of three accounts reserved for a transfer that is stalled at a breakpoint,
   * and for the next transfer from the same payer. No other traffic uses them, so the result of the
   * fault is deterministic.
   */
  static int firstForStalledTransfer(int index) {
    return SHARED_COUNT + 3 * index;
  }

  /**
   * The first of two accounts that only one instance uses, so no fault of another instance may
   * block them.
   */
  static int firstPrivateTo(int instance) {
    return FIRST_PRIVATE + 2 * instance;
  }

  static int count(int instances) {
    return firstPrivateTo(instances);
  }
}
