package dev.holdfast;

import org.jspecify.annotations.Nullable;

/**
 * The store returned an error, such as a wrong password, missing permissions, no memory, or an
 * incompatible version or layout. Nothing was granted.
 *
 * <p>Unlike {@link StoreUnavailableException}, this needs intervention; the message says what to
 * change.
 */
public final class StoreRefusedException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which lock, and what to do
   * @param lockName the lock concerned, or an empty string
   * @param store the store's address without secrets
   * @param cause the cause, or null
   */
  public StoreRefusedException(
      String message, String lockName, String store, @Nullable Throwable cause) {
    super(message, lockName, store, cause);
  }
}
