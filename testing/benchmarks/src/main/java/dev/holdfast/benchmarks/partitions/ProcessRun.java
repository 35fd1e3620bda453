package dev.holdfast.benchmarks.partitions;

import static dev.holdfast.benchmarks.partitions.MemberMain.PARTITIONS;

import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.partitions.MemberProcess.Event;
import dev.holdfast.testing.process.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Measures throughput and handovers in a group of three processes. Not thread-safe. */
final class ProcessRun implements AutoCloseable {

  private static final int CAPACITY = 4;
  private static final int UNLIMITED = PARTITIONS;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final String uri;
  private final Settings settings;
  private final List<MemberProcess> members = new ArrayList<>();

  ProcessRun(String uri, Settings settings) {
    this.uri = uri;
    this.settings = settings;
  }

  /** Starts processes until there are that many, and returns their steps per second by round. */
  List<Double> throughput(int processes) throws InterruptedException {
    while (members.size() < processes) {
      MemberProcess member = new MemberProcess(uri);
      members.add(member);
      member.join(CAPACITY);
    }
    awaitBalance(members);
    List<Double> rates = new ArrayList<>();
    for (int round = 0; round < settings.rounds(); round++) {
      long before = steps();
      long start = System.nanoTime();
      Thread.sleep(settings.slice().toMillis());
      rates.add((steps() - before) * 1e9 / (System.nanoTime() - start));
    }
    return rates;
  }

  private long steps() {
    return members.stream().mapToLong(MemberProcess::steps).sum();
  }

  /** Rejoins without a capacity, so that a worker that has begun also works. */
  void liftCapacity() {
    members.forEach(MemberProcess::leave);
    members.forEach(member -> member.join(UNLIMITED));
    awaitBalance(members);
  }

  /** Closes the oldest member, and returns the longest gap in seconds. It then joins again. */
  double leave(int round) throws InterruptedException {
    spread(POLL_INTERVAL, round);
    MemberProcess leaving = members.get(0);
    long start = System.nanoTime();
    leaving.leave();
    double gap = longestGapSince(start);
    members.add(members.remove(0));
    leaving.join(UNLIMITED);
    awaitBalance(members);
    return gap;
  }

  /** Kills the oldest member, and returns the longest gap in seconds. It is then replaced. */
  double kill(int round) throws InterruptedException {
    spread(settings.recoveryTtl().dividedBy(3), round);
    long start = System.nanoTime();
    members.get(0).close();
    MemberProcess replacement = new MemberProcess(uri);
    try {
      return longestGapSince(start);
    } finally {
      members.remove(0);
      members.add(replacement);
      replacement.join(UNLIMITED);
      awaitBalance(members);
    }
  }

  /** Varies the phase in which the rounds hit a periodic task, such as polling or renewal. */
  private void spread(Duration interval, int round) throws InterruptedException {
    Thread.sleep(interval.toMillis() * (2L * round + 1) / (2L * settings.rounds()));
  }

  /** Includes the partitions that move between the remaining members. */
  private double longestGapSince(long start) {
    awaitBalance(members.subList(1, 3));
    return eventsSince("began", start)
            .mapToLong(began -> began.nanos() - endBefore(began, start))
            .max()
            .orElseThrow()
        / 1e9;
  }

  /** A killed worker reports no end. */
  private long endBefore(Event began, long start) {
    return eventsSince("ended", start)
        .filter(ended -> ended.partition() == began.partition() && ended.nanos() <= began.nanos())
        .mapToLong(Event::nanos)
        .max()
        .orElse(start);
  }

  private Stream<Event> eventsSince(String kind, long start) {
    return members.stream().flatMap(it -> it.events(kind)).filter(event -> event.nanos() > start);
  }

  private static void awaitBalance(List<MemberProcess> group) {
    Polling.until(
        PartitionsRun.SETTLE_TIMEOUT,
        () -> PartitionsRun.isBalanced(workers(group), PARTITIONS),
        () -> "equal shares; the members have " + workers(group));
  }

  private static List<Integer> workers(List<MemberProcess> group) {
    return group.stream()
        .map(member -> (int) (member.events("began").count() - member.events("ended").count()))
        .toList();
  }

  @Override
  public void close() {
    members.forEach(MemberProcess::close);
  }
}
