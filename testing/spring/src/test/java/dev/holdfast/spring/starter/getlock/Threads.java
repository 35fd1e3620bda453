package dev.holdfast.spring.starter.getlock;

import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.springframework.util.ReflectionUtils;

/** Runs a test's work on other threads, which share none of its holds or transactions. */
public final class Threads {

  private Threads() {}

  /** Divides the calls among four threads, and throws the first failure. */
  public static void fromFourThreads(int calls, ThrowingCallable call) {
    run(4, calls, call);
  }

  public static void onAnotherThread(ThrowingCallable call) {
    run(1, 1, call);
  }

  /** Whether another thread can acquire the lock without waiting. */
  public static boolean isFree(Lock lock) {
    boolean[] acquired = {false};
    onAnotherThread(() -> {
      if (lock.tryLock()) {
        acquired[0] = true;
        lock.unlock();
      }
    });
    return acquired[0];
  }

  private static void run(int count, int calls, ThrowingCallable call) {
    ExecutorService threads = Executors.newFixedThreadPool(count);
    Callable<Throwable> task = () -> catchThrowable(call);
    try {
      for (Future<Throwable> result : threads.invokeAll(Collections.nCopies(calls, task))) {
        if (result.get() != null) {
          ReflectionUtils.rethrowRuntimeException(result.get());
        }
      }
    } catch (InterruptedException | ExecutionException failure) {
      throw new AssertionError(failure);
    } finally {
      threads.shutdownNow();
    }
  }
}
