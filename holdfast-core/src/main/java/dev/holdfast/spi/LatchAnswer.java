package dev.holdfast.spi;

/**
 * The result of {@link StoreSession#latch}. A round is one countdown of a latch; it is open until
 * the count reaches zero.
 */
public sealed interface LatchAnswer {

  /**
   * The request was applied, by this call or an earlier one with the same id.
   *
   * @param state the resulting state
   */
  record Applied(LatchState state) implements LatchAnswer {}

  /**
   * The latch is in a different round than the request expects, so nothing changed: the request
   * names an outdated round, or sets the count while a round is open.
   *
   * @param state the current state
   */
  record Other(LatchState state) implements LatchAnswer {}

  /** The session has ended in the store; nothing was changed. */
  record Gone() implements LatchAnswer {}
}
