package dev.holdfast.spi;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Building blocks for {@link LockStore#diagnose}. No method blocks. */
public final class Probes {

  private static final int SAMPLES = 5;

  private Probes() {}

  /**
   * Waits for concurrent checks.
   *
   * @param checks the running checks
   * @return their findings, in the order of the checks
   */
  public static CompletionStage<List<StoreFinding>> all(
      List<? extends CompletionStage<List<StoreFinding>>> checks) {
    CompletionStage<List<StoreFinding>> all = CompletableFuture.completedFuture(List.of());
    for (CompletionStage<List<StoreFinding>> check : checks) {
      all = all.thenCombine(check, (a, b) -> Stream.concat(a.stream(), b.stream()).toList());
    }
    return all;
  }

  /**
   * Compares the median of a few consecutive round trips with the client's session TTL and timeout.
   *
   * @param server host and port
   * @param call makes one round trip
   * @param time the clock
   * @param ttl the session TTL
   * @param timeout how long the client waits for this server
   * @return the finding; the stage fails if a round trip fails
   */
  public static CompletionStage<StoreFinding> latency(
      String server,
      Supplier<CompletionStage<?>> call,
      TimeSource time,
      Duration ttl,
      Duration timeout) {
    // The stages run sequentially, so the array needs no synchronization.
    long[] nanos = new long[SAMPLES];
    CompletionStage<Void> sampling = CompletableFuture.completedFuture(null);
    for (int i = 0; i < SAMPLES; i++) {
      int sample = i;
      sampling =
          sampling.thenCompose(previous -> {
            long start = time.nanos();
            return call.get().thenRun(() -> nanos[sample] = time.nanos() - start);
          });
    }
    return sampling.thenApply(done -> {
      Arrays.sort(nanos);
      return evaluateLatency(new StoreCheck("latency", server), nanos[SAMPLES / 2], ttl, timeout);
    });
  }

  private static StoreFinding evaluateLatency(
      StoreCheck check, long nanos, Duration ttl, Duration timeout) {
    String detail =
        String.format(
            Locale.ROOT,
            "round trip %.1fms; TTL %s, timeout %s",
            nanos / 1e6,
            DurationText.of(ttl),
            DurationText.of(timeout));
    return nanos <= Math.min(ttl.toNanos() / 10, timeout.toNanos() / 2)
        ? check.ok(detail)
        : check.problem(
            Status.WARNING,
            detail,
            "Renewals may time out, and healthy holders then lose their leases.",
            "Raise the TTL well above 10 round trips and the timeout well above 2, or use a closer server.");
  }
}
