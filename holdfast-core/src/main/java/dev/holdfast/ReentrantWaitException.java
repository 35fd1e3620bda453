package dev.holdfast;

import org.jspecify.annotations.Nullable;

/**
 * The calling thread would deadlock on a lock that it holds itself.
 *
 * <p>Thrown by {@code acquire} and the future of {@code acquireAsync} if the thread owns the lock
 * through {@code lock()}, and for other requests that cannot be reentrant, such as upgrading a read
 * lock. Use the existing lease, or {@code lock()}, which is reentrant.
 */
public final class ReentrantWaitException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which lock, and what to do
   * @param lockName the lock concerned, or an empty string
   * @param store the store's address without secrets
   * @param cause the cause, or null
   */
  public ReentrantWaitException(
      String message, String lockName, String store, @Nullable Throwable cause) {
    super(message, lockName, store, cause);
  }
}
