package dev.holdfast;

import org.jspecify.annotations.Nullable;

/**
 * A latch's round (one countdown from the initial count to zero) disappeared and is not known to
 * have reached zero: the latch was deleted, or the store lost data.
 *
 * <p>Check the participants' results directly to find out whether they finished.
 */
public final class LatchLostException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which latch, and what to do
   * @param latchName the latch concerned
   * @param store the store's address without secrets
   * @param cause the cause, or null
   */
  public LatchLostException(
      String message, String latchName, String store, @Nullable Throwable cause) {
    super(message, latchName, store, cause);
  }
}
