package dev.holdfast;

import java.time.Duration;

/**
 * Work that is split into numbered partitions, which the instances of a service share. Each
 * partition has at most one worker, and the members' shares differ by at most one partition.
 *
 * <pre>{@code
 * try (Partitions outbox = locks.partitions("outbox", 64).start(partition -> {
 *   while (partition.isActive()) {
 *     database.run(partition.lease(), connection -> sendNext(partition.index(), connection));
 *   }
 * })) {
 *   awaitShutdown();
 * }
 * }</pre>
 *
 * <p><b>Guarantee.</b> A worker holds the lock of its partition, with the guarantees and limits of
 * a {@link Lease}. A paused worker can therefore overlap with its successor, and only a guard at
 * the resource rejects its writes.
 *
 * <p>The group uses the locks whose names begin with its own name and a slash. Instances are
 * immutable and thread-safe.
 */
public interface PartitionGroup {

  /** The largest number of partitions in a group. */
  int COUNT_MAX = 1024;

  /**
   * Returns a copy with another limit for a worker that has been asked to stop. After that time,
   * the worker is interrupted and reported, and this repeats until it returns. Its partition is not
   * released before then.
   *
   * @param timeout positive; 10 seconds by default
   * @return the copy
   * @throws IllegalArgumentException if the timeout is not positive
   */
  PartitionGroup stopTimeout(Duration timeout);

  /**
   * Joins the group, and runs the worker for each partition of this member's share. The first
   * workers start after about a second, so that members which start together divide the work once.
   *
   * <p>Blocks uninterruptibly for the first attempt to join. If the store fails, that is logged,
   * and the member keeps trying in the background.
   *
   * @param worker called concurrently, on one daemon thread per partition
   * @return the member, to be closed
   * @throws IllegalStateException if the group is running with another number of partitions
   * @throws ClientClosedException if the client is closed or shutting down
   */
  Partitions start(PartitionWorker worker);
}
