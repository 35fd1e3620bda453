package dev.holdfast;

import org.jspecify.annotations.Nullable;

/**
 * The request exceeds the semaphore's total permits. Also thrown to a waiter if the total is
 * reduced below its request. Nothing was acquired.
 */
public final class CapacityExceededException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which semaphore, and what to do
   * @param lockName the semaphore concerned
   * @param store the store's address without secrets
   * @param cause the cause, or null
   */
  public CapacityExceededException(
      String message, String lockName, String store, @Nullable Throwable cause) {
    super(message, lockName, store, cause);
  }
}
