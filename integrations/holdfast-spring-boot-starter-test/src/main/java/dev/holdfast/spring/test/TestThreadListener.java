package dev.holdfast.spring.test;

import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/**
 * Distinguishes a test's thread from the threads that it starts. Those inherit Spring's record of
 * the test transaction, so {@code TestTransaction.isActive()} is true there, but they are not part
 * of it.
 */
final class TestThreadListener implements TestExecutionListener {

  private static final InheritableThreadLocal<Thread> TEST_THREAD = new InheritableThreadLocal<>();

  /** False if this listener does not run, as in a test that replaces the default listeners. */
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
