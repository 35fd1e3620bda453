package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.contestant.Primitive;
import java.util.UUID;

/**
 * The workload of one process.
 *
 * @param primitive the primitive that its threads acquire
 * @param threads the number of threads
 * @param key the key that all threads share, or {@code -} for one key per thread
 * @param holdNanos how long each lock is held; may be 0
 * @param pauseNanos the pause after each release; may be 0
 */
record Workload(Primitive primitive, int threads, String key, long holdNanos, long pauseNanos) {

  Workload {
    if (threads < 1) {
      throw new IllegalArgumentException("At least one thread is needed: " + threads);
    }
  }

  /** The same workload without holding or pausing, for the highest cycle rate. */
  Workload withoutDelays() {
    return new Workload(primitive, threads, key, 0, 0);
  }

  String keyOf(int thread) {
    return key.equals("-") ? "own:" + UUID.randomUUID() + ":" + thread : key;
  }
}
