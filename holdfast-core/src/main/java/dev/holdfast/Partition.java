package dev.holdfast;

import java.time.Duration;

/** One partition, for as long as a {@link PartitionWorker} owns it. Thread-safe. */
public interface Partition {

  /**
   * The number of this partition.
   *
   * @return from 0 to {@code count() - 1}
   */
  int index();

  /**
   * The number of partitions in the group.
   *
   * @return the count as given to {@link LockClient#partitions}
   */
  int count();

  /**
   * The lease of the partition's lock, for a guard. It stays held while the worker finishes its
   * last step, and is released when the worker has returned.
   *
   * @return the lease, which cannot be closed
   */
  Lease lease();

  /**
   * Whether the worker should begin another step. Never blocks or contacts the store.
   *
   * @return false once the partition must be handed over or its lease is lost; it then stays false
   */
  boolean isActive();

  /**
   * Waits between two steps. Unlike {@link Thread#sleep}, it ends as soon as the partition is no
   * longer active, and so does not delay a handover.
   *
   * @param time the longest wait, not negative
   * @throws InterruptedException if the thread was interrupted
   * @throws IllegalArgumentException if the time is negative
   */
  void sleep(Duration time) throws InterruptedException;
}
