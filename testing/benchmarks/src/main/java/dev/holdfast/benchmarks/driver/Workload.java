package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.NameStrategy;
import dev.holdfast.benchmarks.contestant.BenchLock;
import dev.holdfast.benchmarks.contestant.Contestant;
import dev.holdfast.benchmarks.contestant.Primitive;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The workload of one process.
 *
 * @param primitive the primitive that its threads acquire
 * @param threads the number of threads
 * @param nameStrategy how they choose the names to lock
 * @param key the name that all threads share, or the prefix of those names
 * @param holdNanos how long each lock is held; may be 0
 * @param pauseNanos the pause after each release; may be 0
 */
record Workload(
    Primitive primitive,
    int threads,
    NameStrategy nameStrategy,
    String key,
    long holdNanos,
    long pauseNanos) {

  Workload {
    if (threads < 1) {
      throw new IllegalArgumentException("At least one thread is needed: " + threads);
    }
  }

  /** The same workload without holding or pausing, for the highest cycle rate. */
  Workload withoutHoldOrPause() {
    return new Workload(primitive, threads, nameStrategy, key, 0, 0);
  }

  /** Returns the lock for one thread. */
  BenchLock open(Contestant contestant, int thread) {
    String perThreadName = "own:" + UUID.randomUUID() + ":" + thread;
    AtomicLong cycle = new AtomicLong();
    SplittableRandom random = new SplittableRandom(thread);
    return switch (nameStrategy) {
      case PER_THREAD -> primitive.open(contestant, perThreadName);
      case SINGLE_SHARED -> primitive.open(contestant, key);
      case PER_CYCLE ->
          new LookupPerCycleLock(
              () -> primitive.open(contestant, perThreadName + ":" + cycle.incrementAndGet()));
      case RANDOM_SHARED ->
          new LookupPerCycleLock(() ->
              primitive.open(
                  contestant, key + ":" + random.nextInt(NameStrategy.SHARED_NAME_COUNT)));
    };
  }
}
