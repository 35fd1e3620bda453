package dev.holdfast.engine.flow;

import dev.holdfast.spi.Scheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongUnaryOperator;

/**
 * Exponential backoff for the failed calls of a shard. Retries with the same delay share one timer
 * task, and run in the order in which they failed. No other lock is acquired while the mutex is
 * held.
 */
public final class RetryBatcher {

  private static final long DELAY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int DOUBLINGS_MAX = 5;

  private final Scheduler scheduler;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by mutex. Pending retries, keyed by how often their delay has been doubled.
  private final Map<Integer, List<Runnable>> batches = new HashMap<>();

  public RetryBatcher(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * Adds a retry to the next batch for its number of failures.
   *
   * @param jitter returns a random number from zero (inclusive) to its argument (exclusive)
   */
  public void add(int failures, LongUnaryOperator jitter, Runnable retry) {
    int doublings = Math.min(DOUBLINGS_MAX, failures);
    boolean startsBatch;
    mutex.lock();
    try {
      List<Runnable> batch = batches.computeIfAbsent(doublings, key -> new ArrayList<>());
      startsBatch = batch.isEmpty();
      batch.add(retry);
    } finally {
      mutex.unlock();
    }
    if (startsBatch) {
      long halfDelayNanos = (DELAY_NANOS_MIN << doublings) / 2;
      var _ =
          scheduler.schedule(
              () -> run(doublings), halfDelayNanos + jitter.applyAsLong(halfDelayNanos + 1));
    }
  }

  private void run(int doublings) {
    List<Runnable> batch;
    mutex.lock();
    try {
      batch = batches.remove(doublings);
    } finally {
      mutex.unlock();
    }
    if (batch != null) {
      SlicedRunner.run(batch, scheduler);
    }
  }
}
