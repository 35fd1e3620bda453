package dev.holdfast.benchmarks.partitions;

import dev.holdfast.benchmarks.BenchStore;
import java.util.List;

/**
 * The figures of one store. A list has one figure per round, and times are in seconds.
 *
 * @param store the store
 * @param oneProcess steps per second of one process
 * @param threeProcesses steps per second of three
 * @param leaveGaps the longest time without a worker among all partitions, when a member leaves
 * @param killGaps the same, when a member is killed
 * @param callsWithFew calls per second of a settled member with 16 partitions
 * @param callsWithMany the same with 1,024
 * @param crowd the figures of 50 members
 */
public record PartitionsResult(
    BenchStore store,
    List<Double> oneProcess,
    List<Double> threeProcesses,
    List<Double> leaveGaps,
    List<Double> killGaps,
    double callsWithFew,
    double callsWithMany,
    Crowd crowd) {

  /**
   * How long 1,024 partitions take to settle.
   *
   * @param started after 50 members have started together
   * @param shrunk after 49 of them have left
   * @param grown after those have joined again
   * @param lostLeases in all of these steps, and in two further TTLs
   */
  public record Crowd(double started, double shrunk, double grown, long lostLeases) {}
}
