package dev.holdfast.benchmarks.measure;

/**
 * The work of the proxy that adds a network delay.
 *
 * @param cpuNanos the CPU time of its threads
 * @param chunks how many pieces of data it forwarded, in both directions
 * @param totalDelayNanos the sum of their delays
 */
public record ProxyUsage(long cpuNanos, long chunks, long totalDelayNanos) {

  /** The usage in a case without a proxy. */
  public static final ProxyUsage NONE = new ProxyUsage(0, 0, 0);

  /** The mean time added to a round trip. It exceeds the setting when the CPUs are busy. */
  public double roundTripNanos() {
    return chunks == 0 ? 0 : 2.0 * totalDelayNanos / chunks;
  }

  ProxyUsage plus(ProxyUsage other) {
    return new ProxyUsage(
        cpuNanos + other.cpuNanos, chunks + other.chunks, totalDelayNanos + other.totalDelayNanos);
  }

  /** Returns the usage since an earlier sample of the same proxy. */
  public ProxyUsage since(ProxyUsage earlier) {
    return new ProxyUsage(
        cpuNanos - earlier.cpuNanos,
        chunks - earlier.chunks,
        totalDelayNanos - earlier.totalDelayNanos);
  }
}
