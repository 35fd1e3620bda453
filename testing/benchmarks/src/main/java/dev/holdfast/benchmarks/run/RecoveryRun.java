package dev.holdfast.benchmarks.run;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.contestant.HoldfastContestant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Measures the time from a holder's SIGKILL until a waiting client has its lock. */
public final class RecoveryRun {

  private static final Duration TIMEOUT_AFTER_TTL = Duration.ofSeconds(30);

  private RecoveryRun() {}

  /**
   * Kills one holder per round. The rounds overlap, since each is mostly an idle wait for a TTL.
   *
   * @return the recovery time of each round
   */
  public static List<Duration> run(BenchStore store, Testbed testbed) throws InterruptedException {
    Duration ttl = testbed.settings().recoveryTtl();
    int rounds = testbed.settings().rounds();
    String uri = HoldfastContestant.address(testbed.server(store).uri());
    List<CompletableFuture<Duration>> recoveries = new ArrayList<>();
    try (LockClient waiter = LockClient.connect(uri)) {
      // Warms up the waiter.
      waiter.lock("recovery").acquire().close();
      for (int round = 0; round < rounds; round++) {
        try (DriverProcess holder =
            testbed.start(ContestantKind.HOLDFAST, Testbed.C1_ONLY_OPTIONS)) {
          String prefix = "recovery:" + round + ":";
          holder.call("connect", uri + "&ttl=" + ttl.toMillis() + "ms");
          holder.call("hold", prefix, 1);
          CompletableFuture<Lease> pending =
              waiter.lock(prefix + 0).acquireAsync(ttl.plus(TIMEOUT_AFTER_TTL));
          // Spreads the kills evenly over the renewal interval, which is a third of the TTL.
          Thread.sleep(ttl.toMillis() / 3 * (2L * round + 1) / (2L * rounds));
          if (pending.isDone()) {
            throw new DriverFailedException(
                "The waiter acquired '" + pending.join().name() + "' before the kill");
          }
          long killed = System.nanoTime();
          holder.kill();
          recoveries.add(pending.thenApply(lease -> Duration.ofNanos(System.nanoTime() - killed)));
        }
      }
      return recoveries.stream().map(CompletableFuture::join).toList();
    }
  }
}
