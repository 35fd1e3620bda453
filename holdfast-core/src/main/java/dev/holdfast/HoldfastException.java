package dev.holdfast;

import org.jspecify.annotations.Nullable;

/**
 * The base class of Holdfast's unchecked exceptions.
 *
 * <p>Methods that return a boolean or an optional do not throw for a busy lock. The exceptions for
 * a lost lease and for an unlock by a non-owner extend {@link IllegalMonitorStateException} instead
 * of this class: see {@link LockFailure}.
 */
public abstract class HoldfastException extends RuntimeException implements LockFailure {

  private static final long serialVersionUID = 1L;

  private final String lockName;
  private final String store;

  /**
   * Creates the exception.
   *
   * @param message what happened, to which lock, and what to do
   * @param lockName the lock concerned, or an empty string
   * @param store the store's address without secrets
   * @param cause the cause, or null
   */
  protected HoldfastException(
      String message, String lockName, String store, @Nullable Throwable cause) {
    super(message, cause);
    this.lockName = lockName;
    this.store = store;
  }

  @Override
  public final String lockName() {
    return lockName;
  }

  @Override
  public final String store() {
    return store;
  }
}
