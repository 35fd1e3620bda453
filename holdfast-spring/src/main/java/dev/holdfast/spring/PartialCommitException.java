package dev.holdfast.spring;

import dev.holdfast.HoldfastException;

/**
 * A {@linkplain Locked#fenced fenced} call with several transactions lost its lock partway: one was
 * rolled back after an earlier one had reached its commit. Retrying the call would repeat the
 * earlier writes.
 */
public final class PartialCommitException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception.
   *
   * @param method the fenced method
   * @param lockName the lock that was lost
   * @param store the store's address without secrets
   * @param cause the stale token or lost lease that ended the transaction
   */
  public PartialCommitException(String method, String lockName, String store, Throwable cause) {
    super(
        ("%s lost lock '%s'. A transaction was rolled back after an earlier one had reached its"
                + " commit; retry only if the earlier writes are idempotent")
            .formatted(method, lockName),
        lockName,
        store,
        cause);
  }
}
