package dev.holdfast.benchmarks.measure;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/**
 * The measurements of one process in one time slice.
 *
 * @param cycles the number of completed acquire and release pairs
 * @param elapsedNanos the time from the scheduled start to the end of the last cycle
 * @param acquire the latencies of acquire calls
 * @param release the latencies of release calls
 * @param cycle the durations of whole cycles, including the hold
 * @param usage the process's resource usage
 */
public record SliceResult(
    long cycles,
    long elapsedNanos,
    Histogram acquire,
    Histogram release,
    Histogram cycle,
    ProcessUsage usage) {

  private static final String CPU_PREFIX = "cpu.";

  /**
   * Combines the results of two processes in the same slice, or of one process in two slices.
   *
   * @param sameSlice whether they ran concurrently, so that their elapsed times are not added
   */
  public SliceResult plus(SliceResult other, boolean sameSlice) {
    long elapsed =
        sameSlice ? Math.max(elapsedNanos, other.elapsedNanos) : elapsedNanos + other.elapsedNanos;
    return new SliceResult(
        cycles + other.cycles,
        elapsed,
        sum(acquire, other.acquire),
        sum(release, other.release),
        sum(cycle, other.cycle),
        usage.plus(other.usage));
  }

  /** The throughput in cycles per second. */
  public double cyclesPerSecond() {
    return cycles * 1e9 / elapsedNanos;
  }

  /** JIT compilation time as a share of the elapsed time; near 0 in warm JVMs. */
  public double jitShare() {
    return (double) usage.jitNanos() / elapsedNanos;
  }

  /** Formats the result as one line of space-separated {@code key=value} fields. */
  public String encode() {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("cycles", Long.toString(cycles));
    fields.put("elapsed", Long.toString(elapsedNanos));
    fields.put("acquire", Histograms.encode(acquire));
    fields.put("release", Histograms.encode(release));
    fields.put("cycle", Histograms.encode(cycle));
    fields.put("process", Long.toString(usage.cpuNanos()));
    fields.put("jit", Long.toString(usage.jitNanos()));
    fields.put("allocated", Long.toString(usage.allocatedBytes()));
    usage
        .cpuNanosByGroup()
        .forEach((group, nanos) -> fields.put(CPU_PREFIX + group, Long.toString(nanos)));
    StringBuilder line = new StringBuilder();
    fields.forEach((key, value) -> line.append(' ').append(key).append('=').append(value));
    return line.substring(1);
  }

  /** Parses the output of {@link #encode}. */
  public static SliceResult decode(String line) {
    Map<String, String> fields = new LinkedHashMap<>();
    Map<String, Long> cpu = new TreeMap<>();
    for (String field : line.split(" ", -1)) {
      int equals = field.indexOf('=');
      String key = field.substring(0, equals);
      String value = field.substring(equals + 1);
      if (key.startsWith(CPU_PREFIX)) {
        cpu.put(key.substring(CPU_PREFIX.length()), Long.valueOf(value));
      } else {
        fields.put(key, value);
      }
    }
    return new SliceResult(
        number(fields, "cycles"),
        number(fields, "elapsed"),
        Histograms.decode(text(fields, "acquire")),
        Histograms.decode(text(fields, "release")),
        Histograms.decode(text(fields, "cycle")),
        new ProcessUsage(
            number(fields, "process"), cpu, number(fields, "allocated"), number(fields, "jit")));
  }

  private static long number(Map<String, String> fields, String key) {
    return Long.parseLong(text(fields, key));
  }

  private static String text(Map<String, String> fields, String key) {
    String value = fields.get(key);
    if (value == null) {
      throw new IllegalArgumentException("No field '" + key + "' in the reply of a process");
    }
    return value;
  }

  private static Histogram sum(Histogram first, Histogram other) {
    Histogram sum = Histograms.create();
    sum.add(first);
    sum.add(other);
    return sum;
  }
}
