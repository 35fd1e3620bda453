package dev.holdfast.spi;

/** The result of {@link LockStore#revoke}. */
public sealed interface RevokeAnswer {

  /**
   * The revocation is recorded. The holder is notified until it acknowledges, and keeps the
   * resource until it releases.
   *
   * @param holder the holding request
   * @param before whether the same revocation was already pending
   */
  record Noted(RequestId holder, boolean before) implements RevokeAnswer {}

  /** No live holder has the sequence. */
  record NotHeld() implements RevokeAnswer {}

  /**
   * Only the grant's minimum hold was left. It is removed, and waiters are served. A constant,
   * because a new subtype would break exhaustive switches.
   */
  RevokeAnswer HOLD_ENDED = new Noted(new RequestId("minimum-hold"), false);
}
