package dev.holdfast;

import org.jspecify.annotations.Nullable;

/**
 * The store did not confirm a countdown in time, so it may or may not have been applied.
 *
 * <p>The client retries until it is closed, and the countdown is applied at most once. Calling
 * {@link DistributedCountDownLatch#countDown} again would count twice.
 */
public final class CountDownUnknownException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which latch, and what to do
   * @param latchName the latch concerned
   * @param store the store's address without secrets
   * @param cause the cause, or null
   */
  public CountDownUnknownException(
      String message, String latchName, String store, @Nullable Throwable cause) {
    super(message, latchName, store, cause);
  }
}
