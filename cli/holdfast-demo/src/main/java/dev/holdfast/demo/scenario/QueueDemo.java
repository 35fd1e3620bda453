package dev.holdfast.demo.scenario;

import static dev.holdfast.demo.event.EventType.ACQUIRED;
import static dev.holdfast.demo.event.EventType.DONE;
import static dev.holdfast.demo.event.EventType.READY;
import static dev.holdfast.demo.event.EventType.RELEASING;
import static dev.holdfast.demo.event.EventType.REQUESTED;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.EnvironmentOptions;
import dev.holdfast.demo.environment.ExternalStore;
import dev.holdfast.demo.environment.Variant;
import dev.holdfast.demo.environment.WorkerProcess;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventLog;
import dev.holdfast.demo.picture.QueuePicture;
import dev.holdfast.demo.redis.RedisConnections;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Many clients wait for one lock. Measures the load on the store and the handoff latency.
 *
 * <p>The demo holds the lock first. Once all clients are waiting, it counts the server's commands
 * for a fixed period, including renewals and commands inside scripts. It then releases the lock,
 * and each waiter holds it briefly.
 */
final class QueueDemo implements Demo {

  private static final int PROCESSES = 4;
  private static final int THREADS = 5;
  private static final int WAITERS = PROCESSES * THREADS;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration MEASUREMENT_PERIOD = Duration.ofSeconds(3);

  /**
   * Three times the measurement period: sessions are renewed every third of the TTL, so each is
   * renewed once during the measurement.
   */
  private static final Duration TTL = MEASUREMENT_PERIOD.multipliedBy(3);

  /** Long enough that the demo's own naive lock does not expire. */
  private static final Duration INITIAL_LOCK_TTL = Duration.ofMinutes(1);

  private static final Pattern COMMAND_CALLS = Pattern.compile("cmdstat_(\\S+):calls=(\\d+)");

  @Override
  public String name() {
    return "queue";
  }

  @Override
  public String title() {
    return WAITERS + " waiters in " + PROCESSES + " processes";
  }

  @Override
  public boolean accepts(ExternalStore store) {
    return store == ExternalStore.REDIS;
  }

  @Override
  public DemoResult run(Optional<String> store, boolean guarded, PrintStream out) throws Exception {
    List<QueueMeasurement> measurements = new ArrayList<>();
    for (Variant variant : List.of(Variant.NAIVE, Variant.HOLDFAST)) {
      out.printf(
          "%n%s%n",
          variant.isNaive() ? "The naive way (SET NX, sleep 100 ms, again)" : "With Holdfast");
      measurements.add(runVariant(variant, store, out));
    }
    QueueMeasurement naive = measurements.get(0);
    QueueMeasurement holdfast = measurements.get(1);
    boolean passed =
        holdfast.acquisitions() == WAITERS
            && holdfast.mutuallyExclusive()
            && holdfast.commands() < naive.commands();
    QueuePicture picture =
        new QueuePicture(
            "queue: " + title(), measurements.stream().map(QueueDemo::toSeries).toList());
    List<String> summary =
        measurements.stream()
            .map(each ->
                "%s: %s commands for %s acquisitions"
                    .formatted(each.variant().title(), each.commands(), each.acquisitions()))
            .toList();
    return new DemoResult(passed, picture.lines(), picture.svg(), summary);
  }

  private static QueuePicture.Series toSeries(QueueMeasurement measurement) {
    return new QueuePicture.Series(
        measurement.variant().title(),
        measurement.variant().isNaive(),
        measurement.commandsPerSecond(),
        measurement.handoffMillis(),
        measurement.medianHandoff(),
        measurement.longestHandoff());
  }

  private static QueueMeasurement runVariant(
      Variant variant, Optional<String> store, PrintStream out) throws Exception {
    EventLog log = new EventLog(event -> {});
    try (DemoEnvironment env =
            DemoEnvironment.open(new EnvironmentOptions(variant, store, true, TTL), log);
        var redis = RedisConnections.open(env.store());
        InitialHolder holder =
            variant.isNaive()
                ? InitialHolder.naive(env, redis.sync())
                : InitialHolder.holdfast(env)) {
      List<WorkerProcess> processes = new ArrayList<>();
      for (int i = 1; i <= PROCESSES; i++) {
        processes.add(env.startWaiters("P" + i, THREADS));
      }
      for (WorkerProcess process : processes) {
        process.await(READY);
        process.send("begin");
      }
      log.awaitCount(REQUESTED, WAITERS, TIMEOUT);
      env.sleep(Duration.ofMillis(500));
      printProgress(
          out,
          "%d waiting; counting the server's commands for %ds",
          WAITERS,
          MEASUREMENT_PERIOD.toSeconds());

      long startNanos = System.nanoTime();
      long before = commandCount(redis.sync());
      env.sleep(MEASUREMENT_PERIOD);
      long commands = commandCount(redis.sync()) - before;
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      printProgress(out, "%d commands, %.0f per second", commands, commands / seconds);

      long releasedMicros = Event.nowMicros();
      holder.release().run();
      log.awaitCount(DONE, PROCESSES, TIMEOUT);
      QueueMeasurement measurement =
          evaluate(variant, commands, seconds, releasedMicros, log.events());
      printProgress(
          out,
          "%d acquired the lock in turn; handoff latency: median %.1f ms, at most %.1f ms",
          measurement.acquisitions(),
          measurement.medianHandoff(),
          measurement.longestHandoff());
      return measurement;
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would be a dependency.
  private static void printProgress(PrintStream out, String format, Object... values) {
    out.print("  " + String.format(Locale.ROOT, format, values) + "\n");
    EventPrinter.flushOrAbort(out);
  }

  private static QueueMeasurement evaluate(
      Variant variant, long commands, double seconds, long releasedMicros, List<Event> events) {
    List<Double> handoffs = new ArrayList<>();
    long freeSince = releasedMicros;
    int acquisitions = 0;
    boolean mutuallyExclusive = true;
    boolean held = false;
    for (Event event : events) {
      if (event.type() == ACQUIRED) {
        mutuallyExclusive &= !held;
        held = true;
        acquisitions++;
        handoffs.add((event.micros() - freeSince) / 1e3);
      } else if (event.type() == RELEASING) {
        held = false;
        freeSince = event.micros();
      }
    }
    return new QueueMeasurement(
        variant, commands, seconds, handoffs, acquisitions, mutuallyExclusive);
  }

  /** The number of commands executed so far, excluding these queries. */
  private static long commandCount(RedisCommands<String, String> redis) {
    return COMMAND_CALLS
        .matcher(redis.info("commandstats"))
        .results()
        .filter(calls -> !calls.group(1).equals("info"))
        .mapToLong(calls -> Long.parseLong(calls.group(2)))
        .sum();
  }

  /** Holds the lock while the waiters queue. */
  private record InitialHolder(Runnable release, Runnable disconnect) implements AutoCloseable {

    static InitialHolder naive(DemoEnvironment env, RedisCommands<String, String> redis) {
      redis.set(env.lockName(), "demo", SetArgs.Builder.px(INITIAL_LOCK_TTL));
      return new InitialHolder(() -> redis.del(env.lockName()), () -> {});
    }

    static InitialHolder holdfast(DemoEnvironment env) throws IOException, InterruptedException {
      LockClient locks =
          LockClient.builder(env.store()).clientName("demo").sessionTtl(TTL).connect();
      Lease lease = locks.lock(env.lockName()).acquire();
      return new InitialHolder(lease::close, locks::close);
    }

    @Override
    public void close() {
      disconnect.run();
    }
  }
}
