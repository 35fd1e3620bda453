package dev.holdfast;

/**
 * The lease ended without being released; {@link #reason()} returns the cause. A lost lease is
 * never restored.
 *
 * <p>Treat work done since {@link Lease#isHeld()} was last true as unprotected. Thrown by {@link
 * Lease#close()}, by {@link Lease#requireRemaining}, and by every {@code unlock()} of a lost lock
 * until the hold count reaches zero. Also thrown once by {@code lock()} if the thread has not yet
 * observed the loss.
 */
public final class LockLostException extends IllegalMonitorStateException implements LockFailure {

  private static final long serialVersionUID = 1L;

  private final String lockName;
  private final String store;
  private final LossReason reason;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which lock, and what to do
   * @param lockName the lock concerned
   * @param store the store's address without secrets
   * @param reason why the lease was lost
   */
  public LockLostException(String message, String lockName, String store, LossReason reason) {
    super(message);
    this.lockName = lockName;
    this.store = store;
    this.reason = reason;
  }

  @Override
  public String lockName() {
    return lockName;
  }

  @Override
  public String store() {
    return store;
  }

  /**
   * Why the lease was lost.
   *
   * @return the reason, as far as it is known
   */
  public LossReason reason() {
    return reason;
  }
}
