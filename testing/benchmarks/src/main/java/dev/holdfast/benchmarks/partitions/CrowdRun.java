package dev.holdfast.benchmarks.partitions;

import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.Partitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/** Measures how a large group settles. Each member has its own client, in this JVM. */
final class CrowdRun {

  private static final int MEMBERS = 50;
  private static final int PARTITIONS = 1024;

  private CrowdRun() {}

  static PartitionsResult.Crowd run(String uri, Duration watch) throws InterruptedException {
    LongAdder lost = new LongAdder();
    LockListener counter =
        new LockListener() {
          @Override
          public void onLost(
              LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {
            lost.increment();
          }
        };
    List<LockClient> clients = new ArrayList<>();
    try {
      while (clients.size() < MEMBERS) {
        clients.add(LockClient.builder(uri).listener(counter).connect());
      }
      long start = System.nanoTime();
      List<Partitions> members = joinTogether(clients);
      double started = secondsToSettle(members, start);

      start = System.nanoTime();
      leaveTogether(members.subList(1, MEMBERS));
      double shrunk = secondsToSettle(members, start);

      start = System.nanoTime();
      members.addAll(joinTogether(clients.subList(1, MEMBERS)));
      double grown = secondsToSettle(members, start);

      Thread.sleep(watch.toMillis());
      PartitionsRun.awaitBalance(members, PARTITIONS);
      leaveTogether(members);
      return new PartitionsResult.Crowd(started, shrunk, grown, lost.sum());
    } finally {
      clients.forEach(LockClient::close);
    }
  }

  private static List<Partitions> joinTogether(List<LockClient> clients) {
    List<CompletableFuture<Partitions>> joining =
        clients.stream()
            .map(client ->
                CompletableFuture.supplyAsync(
                    () -> client.partitions("crowd", PARTITIONS).start(PartitionsRun::idle),
                    task -> new Thread(task, "joining").start()))
            .toList();
    return new ArrayList<>(joining.stream().map(CompletableFuture::join).toList());
  }

  /** Also removes the members from the list. */
  private static void leaveTogether(List<Partitions> members) {
    members.forEach(member -> {
      var _ = member.closeAsync();
    });
    members.forEach(Partitions::close);
    members.clear();
  }

  private static double secondsToSettle(List<Partitions> members, long start) {
    PartitionsRun.awaitBalance(members, PARTITIONS);
    return (System.nanoTime() - start) / 1e9;
  }
}
