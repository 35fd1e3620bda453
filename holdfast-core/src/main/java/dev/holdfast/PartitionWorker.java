package dev.holdfast;

/** The work of a {@link PartitionGroup}. It is called concurrently for different partitions. */
@FunctionalInterface
public interface PartitionWorker {

  /**
   * Works on one partition until {@link Partition#isActive} is false. If it returns earlier, it is
   * called again after a second, with the same lease.
   *
   * @param partition the partition; the work on it must have ended when this method returns
   * @throws Exception to be logged. The worker is then started again with a new lease, after a
   *     delay that grows from 0.1 to 5 seconds
   */
  void run(Partition partition) throws Exception;
}
