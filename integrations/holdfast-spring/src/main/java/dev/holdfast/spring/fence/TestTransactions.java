package dev.holdfast.spring.fence;

/**
 * Recognizes the transactions that a test framework manages. The test starter provides the bean.
 *
 * <p>A {@code @Locked(fenced = true)} method normally refuses to join its caller's transaction. It
 * may join a test's transaction, so that the test's rollback undoes its writes.
 */
@FunctionalInterface
public interface TestTransactions {

  /**
   * Whether the calling thread is in a test-managed transaction.
   *
   * @return true if it is
   */
  boolean isActive();
}
