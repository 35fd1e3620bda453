package dev.holdfast.engine.queue;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * How many of a hold's counts each multi-lock has added. A multi-lock is identified by a key that
 * is equal for equal members. Confined to the owning thread.
 */
public final class MultiLockCounts {

  private final Map<Object, Integer> counts = new HashMap<>(2);
  private final Set<Object> lossReported = new HashSet<>(2);

  MultiLockCounts() {}

  /** The counts that a multi-lock has added and not unlocked. */
  public int count(Object multiLock) {
    return counts.getOrDefault(multiLock, 0);
  }

  /** The multi-lock was locked. */
  public void increment(Object multiLock) {
    counts.merge(multiLock, 1, Integer::sum);
  }

  /** The multi-lock was unlocked. */
  public void decrement(Object multiLock) {
    counts.computeIfPresent(multiLock, (key, count) -> count == 1 ? null : count - 1);
  }

  /** This hold is lost. True once for a multi-lock that has counts in it. */
  public boolean reportLoss(Object multiLock) {
    return count(multiLock) > 0 && lossReported.add(multiLock);
  }
}
