package dev.holdfast.spi;

/** The result of {@link LockStore#revoke}. */
public sealed interface RevokeAnswer {

  /**
   * The store has recorded the revocation. The holder is notified until it acknowledges, and keeps
   * the resource until it releases.
   *
   * @param holder the holding request
   * @param before whether the same revocation had already been recorded and was still
   *     unacknowledged
   */
  record Noted(RequestId holder, boolean before) implements RevokeAnswer {}

  /** No live holder has a grant with the given sequence number. */
  record NotHeld() implements RevokeAnswer {}

  /**
   * The holder had already released the lock or expired, and only its minimum hold time ({@link
   * StoreSession#holdAtLeast}) kept the lock held. The store has removed that minimum and served
   * the waiters.
   */
  record HoldEnded() implements RevokeAnswer {}
}
