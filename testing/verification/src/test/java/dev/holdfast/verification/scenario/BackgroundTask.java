package dev.holdfast.verification.scenario;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A task that runs on its own thread.
 *
 * @param <T> the result type
 * @param thread the thread
 * @param future the pending result
 */
public record BackgroundTask<T>(Thread thread, FutureTask<T> future) {

  /**
   * Waits for the result.
   *
   * @return the result
   * @throws Exception the task's exception
   */
  public T result() throws Exception {
    return result(TestTimeouts.LONG);
  }

  /**
   * Waits for the result.
   *
   * @param timeout the maximum wait
   * @return the result
   * @throws AssertionError on timeout
   * @throws Exception the task's exception
   */
  public T result(Duration timeout) throws Exception {
    try {
      return future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception failure) {
        throw failure;
      }
      throw new AssertionError(e.getCause());
    } catch (TimeoutException e) {
      AssertionError timedOut =
          new AssertionError(thread.getName() + " has no result after " + timeout);
      timedOut.setStackTrace(thread.getStackTrace());
      throw timedOut;
    }
  }

  /**
   * Waits for the task to fail.
   *
   * @return its exception
   * @throws AssertionError if it succeeds, or on timeout
   */
  public Throwable failure() {
    try {
      T result = future.get(TestTimeouts.LONG.toMillis(), TimeUnit.MILLISECONDS);
      throw new AssertionError("Expected a failure, but got: " + result);
    } catch (ExecutionException e) {
      return e.getCause();
    } catch (InterruptedException | TimeoutException e) {
      AssertionError timedOut = new AssertionError(thread.getName() + " has not ended", e);
      timedOut.setStackTrace(thread.getStackTrace());
      throw timedOut;
    }
  }

  /** Interrupts the task's thread. */
  public void interrupt() {
    thread.interrupt();
  }
}
