package dev.holdfast.benchmarks.partitions;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.Partitions;
import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.contestant.HoldfastContestant;
import dev.holdfast.benchmarks.run.BenchServer;
import dev.holdfast.testing.process.Polling;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;

/** Measures partition groups on one store. */
public final class PartitionsRun {

  static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(90);

  private PartitionsRun() {}

  /**
   * Starts a server, and takes all measurements.
   *
   * @throws AssertionError if a group does not settle
   */
  public static PartitionsResult run(BenchStore store, Settings settings)
      throws IOException, InterruptedException {
    try (BenchServer server = BenchServer.start(store, settings)) {
      Duration ttl = settings.recoveryTtl();
      String uri = HoldfastContestant.address(server.uri()) + "&ttl=" + ttl.toMillis() + "ms";

      System.err.println(store.title() + ": store calls");
      double few = callsPerSecond(server, uri, 16, ttl.multipliedBy(2));
      double many = callsPerSecond(server, uri, 1024, ttl.multipliedBy(2));

      System.err.println(store.title() + ": 50 members");
      PartitionsResult.Crowd crowd = CrowdRun.run(uri, ttl.multipliedBy(2));

      System.err.println(store.title() + ": three processes");
      try (ProcessRun processes = new ProcessRun(uri, settings)) {
        List<Double> one = processes.throughput(1);
        List<Double> three = processes.throughput(3);
        processes.liftCapacity();
        List<Double> leaveGaps = new ArrayList<>();
        List<Double> killGaps = new ArrayList<>();
        for (int round = 0; round < settings.rounds(); round++) {
          leaveGaps.add(processes.leave(round));
          killGaps.add(processes.kill(round));
        }
        return new PartitionsResult(store, one, three, leaveGaps, killGaps, few, many, crowd);
      }
    }
  }

  /** The member is the server's only client, and owns all partitions. */
  private static double callsPerSecond(BenchServer server, String uri, int count, Duration window)
      throws IOException, InterruptedException {
    try (LockClient locks = LockClient.connect(uri);
        Partitions member = locks.partitions("calls-" + count, count).start(PartitionsRun::idle)) {
      awaitBalance(List.of(member), count);
      try (BenchServer.CommandCounter counter = server.countCommands()) {
        Thread.sleep(window.toMillis());
        long calls = counter.finish().values().stream().mapToLong(Long::longValue).sum();
        return calls * 1e9 / window.toNanos();
      }
    }
  }

  static void idle(Partition partition) throws InterruptedException {
    while (partition.isActive()) {
      partition.sleep(Duration.ofMinutes(1));
    }
  }

  static void awaitBalance(List<Partitions> members, int count) {
    Polling.until(
        SETTLE_TIMEOUT,
        () ->
            members.stream().allMatch(member -> member.status().members() == members.size())
                && isBalanced(shares(members), count),
        () -> "equal shares; the members have " + shares(members));
  }

  private static List<Integer> shares(List<Partitions> members) {
    return members.stream().map(member -> member.status().owned().size()).toList();
  }

  static boolean isBalanced(List<Integer> shares, int count) {
    IntSummaryStatistics all = shares.stream().mapToInt(Integer::intValue).summaryStatistics();
    return all.getSum() == count && all.getMax() - all.getMin() <= 1;
  }
}
