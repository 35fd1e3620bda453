package dev.holdfast.benchmarks.deposit;

import java.util.List;

/**
 * The measurements of one variant with one number of threads.
 *
 * @param variant how the deposit was protected
 * @param threads how many threads deposited to the one account
 * @param instances how many instances of the application shared those threads
 * @param slices one for each round
 * @param lostDeposits the calls that returned, including the warm-up's, minus those in the final
 *     balance
 */
public record DepositResult(
    Variant variant, int threads, int instances, List<Slice> slices, long lostDeposits) {

  /**
   * One measured period.
   *
   * @param calls how many calls returned
   * @param elapsedNanos until the last of them returned
   * @param longestCallNanos the time of the slowest call, including its wait
   * @param roundTrips to the database and the lock store
   * @param cpuNanos the CPU time of the application
   * @param jitNanos how long the JIT compilers were busy
   */
  public record Slice(
      long calls,
      long elapsedNanos,
      long longestCallNanos,
      long roundTrips,
      long cpuNanos,
      long jitNanos) {

    /** The throughput. */
    public double callsPerSecond() {
      return calls * 1e9 / elapsedNanos;
    }
  }

  /** Copies the list. */
  public DepositResult {
    slices = List.copyOf(slices);
  }

  /** Whether the balance is right. Only concurrent deposits without a lock may be lost. */
  public boolean isValid() {
    return lostDeposits == 0 || (lostDeposits > 0 && variant == Variant.NO_LOCK && threads > 1);
  }
}
