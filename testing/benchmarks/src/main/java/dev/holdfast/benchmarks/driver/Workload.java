package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.Names;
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
 * @param names how they choose names
 * @param key the name that all threads share, or the prefix of those names
 * @param holdNanos how long each lock is held; may be 0
 * @param pauseNanos the pause after each release; may be 0
 */
record Workload(
    Primitive primitive, int threads, Names names, String key, long holdNanos, long pauseNanos) {

  Workload {
    if (threads < 1) {
      throw new IllegalArgumentException("At least one thread is needed: " + threads);
    }
  }

  /** The same workload without holding or pausing, for the highest cycle rate. */
  Workload withoutPauses() {
    return new Workload(primitive, threads, names, key, 0, 0);
  }

  /** Returns what one thread acquires and releases. */
  BenchLock open(Contestant contestant, int thread) {
    String own = "own:" + UUID.randomUUID() + ":" + thread;
    AtomicLong cycle = new AtomicLong();
    SplittableRandom random = new SplittableRandom(thread);
    return switch (names) {
      case OWN -> primitive.open(contestant, own);
      case ONE -> primitive.open(contestant, key);
      case NEW ->
          new ChangingLock(() -> primitive.open(contestant, own + ":" + cycle.incrementAndGet()));
      case FEW ->
          new ChangingLock(
              () -> primitive.open(contestant, key + ":" + random.nextInt(Names.FEW_COUNT)));
    };
  }
}
