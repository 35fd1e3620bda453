package dev.holdfast.verification.bank;

/** The account ids, in three groups that never exchange money. */
final class Accounts {

  /** Ids below this are contended by all instances. */
  static final int SHARED_COUNT = 8;

  private static final int FIRST_PRIVATE = SHARED_COUNT + 3 * BankOptions.MAX_STALLED;

  private Accounts() {}

  /**
   * The first of three accounts for a stalled transfer and its successor. No other traffic touches
   * them, so the result of a targeted fault does not depend on chance.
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
