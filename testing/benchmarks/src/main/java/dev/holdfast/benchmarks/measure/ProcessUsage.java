package dev.holdfast.benchmarks.measure;

import java.util.Map;
import java.util.TreeMap;

/**
 * The resources that a benchmark process used in one measured time slice.
 *
 * @param cpuNanos CPU time of the whole process
 * @param cpuNanosByGroup CPU time of the Java threads, grouped by their names without numbers;
 *     excludes the JIT compiler and garbage collector
 * @param allocatedBytes heap that the Java threads allocated
 * @param jitNanos how long the JIT compilers were busy
 */
public record ProcessUsage(
    long cpuNanos, Map<String, Long> cpuNanosByGroup, long allocatedBytes, long jitNanos) {

  /** Copies the map. */
  public ProcessUsage {
    cpuNanosByGroup = Map.copyOf(cpuNanosByGroup);
  }

  ProcessUsage plus(ProcessUsage other) {
    Map<String, Long> cpu = new TreeMap<>(cpuNanosByGroup);
    other.cpuNanosByGroup.forEach((group, nanos) -> cpu.merge(group, nanos, Long::sum));
    return new ProcessUsage(
        cpuNanos + other.cpuNanos,
        cpu,
        allocatedBytes + other.allocatedBytes,
        jitNanos + other.jitNanos);
  }
}
