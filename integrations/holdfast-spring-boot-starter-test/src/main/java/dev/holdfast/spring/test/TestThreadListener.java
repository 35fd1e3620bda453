package dev.holdfast.spring.test;

import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/**
 * Distinguishes a test's thread from the threads that the test starts. Child threads inherit
 * Spring's record of the test transaction, so {@code TestTransaction.isActive()} is true on them
 * although they are not in that transaction.
 */
final class TestThreadListener implements TestExecutionListener {

  private static final InheritableThreadLocal<Thread> TEST_THREAD = new InheritableThreadLocal<>();

  /**
   * Whether the calling thread was started by a test's thread. Always false if this listener is not
   * registered, as in a test that replaces the default listeners.
   */
  static boolean isStartedByTest() {
    Thread test = TEST_THREAD.get();
    return test != null && !test.equals(Thread.currentThread());
  }

  @Override
  public void beforeTestMethod(TestContext context) {
    TEST_THREAD.set(Thread.currentThread());
  }

  @Override
  public void afterTestMethod(TestContext context) {
    TEST_THREAD.remove();
  }
}
