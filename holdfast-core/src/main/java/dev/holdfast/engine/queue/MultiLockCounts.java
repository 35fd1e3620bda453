package dev.holdfast.engine.queue;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * For one thread and one lock, the part of the hold count that each multi-lock has contributed. A
 * multi-lock is identified by a key, which is equal for multi-locks over the same locks. Confined
 * to the owning thread.
 */
public final class MultiLockCounts {

  private final Map<Object, Integer> counts = new HashMap<>(2);
  private final Set<Object> lossReported = new HashSet<>(2);

  MultiLockCounts() {}

  /** How many times the multi-lock has locked this lock without unlocking it. */
  public int count(Object multiLockKey) {
    return counts.getOrDefault(multiLockKey, 0);
  }

  public void increment(Object multiLockKey) {
    counts.merge(multiLockKey, 1, Integer::sum);
  }

  public void decrement(Object multiLockKey) {
    counts.computeIfPresent(multiLockKey, (key, count) -> count == 1 ? null : count - 1);
  }

  /**
   * Records that the thread has lost this lock. Returns true only on the first call for a
   * multi-lock that has locked it.
   */
  public boolean reportLoss(Object multiLockKey) {
    return count(multiLockKey) > 0 && lossReported.add(multiLockKey);
  }
}
