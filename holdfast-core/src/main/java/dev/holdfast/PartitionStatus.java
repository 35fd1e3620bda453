package dev.holdfast;

import java.util.List;

/**
 * A local snapshot of one member of a {@link PartitionGroup}, for metrics and health checks.
 *
 * @param name the group's name
 * @param count the number of partitions in the group
 * @param members how many members share the partitions, as this one last saw; 0 until it has joined
 *     and the group has settled, and after it has lost its membership or begun to leave
 * @param owned the partitions whose leases this member holds, in ascending order
 * @param failing the partitions whose workers have thrown within the last minute, or are still
 *     running after the stop timeout, in ascending order
 */
public record PartitionStatus(
    String name, int count, int members, List<Integer> owned, List<Integer> failing) {

  /**
   * Copies the lists.
   *
   * @param name the group's name
   * @param count the number of partitions in the group
   * @param members how many members share the partitions
   * @param owned the partitions whose leases this member holds
   * @param failing the partitions whose workers are failing
   */
  public PartitionStatus {
    owned = List.copyOf(owned);
    failing = List.copyOf(failing);
  }
}
