package dev.holdfast.benchmarks.run;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.contestant.HoldfastContestant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Measures the heap of a client that holds many locks on Redis, and then its {@code close()}. */
public final class ManyLocksRun {

  private static final String PREFIX = "order:";
  private static final int SAMPLE_SIZE = 100;
  private static final Duration HOLD_WAIT_MAX = Duration.ofMinutes(4);
  private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * The measurements. Times are counted from the call of {@code close()}.
   *
   * @param timeUntilFree the time until another client had acquired an evenly spread sample of the
   *     locks
   * @param timeToClose the time until all leases and their client were closed
   * @param keysLeft how many more keys Redis had than before the locks were acquired
   * @param timeToKeyCount the time until {@code keysLeft} was counted: when it reached zero, or at
   *     the timeout
   */
  public record Result(
      int locks,
      double bytesPerLock,
      Duration timeUntilFree,
      Duration timeToClose,
      long keysLeft,
      Duration timeToKeyCount) {}

  private ManyLocksRun() {}

  /** Measures once, on a new server so that its keys can be counted. */
  public static Result run(Testbed testbed) throws IOException, InterruptedException {
    int locks = testbed.settings().locks();
    Duration keyDeletionWait = testbed.settings().keyDeletionWait();
    testbed.close();
    try (RedisBenchServer server = new RedisBenchServer(testbed.settings().redis());
        LockClient other = LockClient.connect(HoldfastContestant.address(server.uri()));
        DriverProcess holder = testbed.start(ContestantKind.HOLDFAST, List.of("-Xmx3g"))) {
      List<DistributedLock> sample =
          IntStream.range(0, SAMPLE_SIZE)
              .mapToLong(index -> index * (locks - 1L) / (SAMPLE_SIZE - 1))
              .distinct()
              .mapToObj(index -> other.lock(PREFIX + index))
              .toList();
      // Warms up the other client, and creates its own keys before the keys are counted.
      acquireAll(sample).forEach(Lease::close);
      holder.call("connect", HoldfastContestant.address(server.uri()));
      long keysBefore = server.keys();
      holder.send("hold", PREFIX, locks);
      double bytes = Long.parseLong(holder.await(HOLD_WAIT_MAX));
      if (!sample.stream().allMatch(DistributedLock::isLocked)) {
        throw new DriverFailedException("A lock was free before close()");
      }

      long start = System.nanoTime();
      holder.send("close");
      List<Lease> acquired = acquireAll(sample);
      Duration timeUntilFree = since(start);
      acquired.forEach(Lease::close);
      Duration timeToClose = Duration.ofNanos(Long.parseLong(holder.await()));
      while (server.keys() > keysBefore && since(start).compareTo(keyDeletionWait) < 0) {
        Thread.sleep(POLL_INTERVAL.toMillis());
      }
      long keysLeft = Math.max(0, server.keys() - keysBefore);
      return new Result(locks, bytes / locks, timeUntilFree, timeToClose, keysLeft, since(start));
    }
  }

  private static List<Lease> acquireAll(List<DistributedLock> locks) {
    List<CompletableFuture<Lease>> pending =
        locks.stream().map(lock -> lock.acquireAsync(ACQUIRE_TIMEOUT)).toList();
    return pending.stream().map(CompletableFuture::join).toList();
  }

  private static Duration since(long start) {
    return Duration.ofNanos(System.nanoTime() - start);
  }
}
