package dev.holdfast;

/**
 * The lease ended without being released; {@link #reason()} returns the cause. A lost lease is
 * never restored.
 *
 * <p>Treat work done since {@link Lease#isHeld()} was last true as unprotected. Thrown by every
 * {@code unlock()} of a lost hold until its count reaches zero, by the first {@code lock()} after a
 * loss that the thread has not observed, by {@link Lease#close()} and by {@link
 * Lease#requireRemaining}.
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
