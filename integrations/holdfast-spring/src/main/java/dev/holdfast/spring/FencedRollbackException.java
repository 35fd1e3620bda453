package dev.holdfast.spring;

import dev.holdfast.HoldfastException;
import dev.holdfast.guard.StaleTokenException;

/**
 * Thrown if a {@linkplain Locked#fenced fenced} method lost its lock and committed none of its
 * fenced writes, that is, those through JDBC on its own thread. A retry does not duplicate them.
 *
 * <p>Other effects are not undone. A retry repeats writes to MongoDB or Redis, for example, and the
 * work of other threads.
 */
public final class FencedRollbackException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception for a call that has committed no fenced write.
   *
   * @param method the fenced method
   * @param lockName the lock that was lost
   * @param store the store's address without secrets
   * @param cause the stale token, lost lease or database error that ended the transaction
   */
  public FencedRollbackException(String method, String lockName, String store, Throwable cause) {
    this(method, lockName, store, cause, "No fenced write was committed");
  }

  /**
   * Creates the exception.
   *
   * @param method the fenced method
   * @param lockName the lock that was lost
   * @param store the store's address without secrets
   * @param cause the stale token, lost lease or database error that ended the transaction
   * @param outcome a sentence about the call's transactions, without its full stop
   */
  public FencedRollbackException(
      String method, String lockName, String store, Throwable cause, String outcome) {
    super(
        ("%s lost lock '%s'. %s. Other effects, such as writes outside JDBC or on other threads, are"
                    + " not undone; retry the call only if they can be repeated")
                .formatted(method, lockName, outcome)
            + adviceOf(cause),
        lockName,
        store,
        cause);
  }

  /** Repeats a guard's advice, because many logs show only the outermost message. */
  static String adviceOf(Throwable cause) {
    return cause instanceof StaleTokenException stale && stale.advice().isPresent()
        ? ". " + stale.getMessage()
        : "";
  }
}
