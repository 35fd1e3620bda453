package dev.holdfast.engine.queue;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Counts how many of a thread's holds on one lock were taken through each multi-lock. Multi-locks
 * over the same set of locks have equal keys. Confined to the owning thread.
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
   * Records that the thread has lost this lock. Returns true if the multi-lock has a hold on this
   * lock and the loss was not recorded before.
   */
  public boolean reportLoss(Object multiLockKey) {
    return count(multiLockKey) > 0 && lossReported.add(multiLockKey);
  }
}
