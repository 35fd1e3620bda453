package dev.holdfast.benchmarks.deposit;

import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.deposit.DepositResult.Slice;
import dev.holdfast.benchmarks.driver.JitTime;
import dev.holdfast.benchmarks.network.DelayProxy;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Measures every variant of the deposit, in slices of rotating order. All variants run in this JVM,
 * because they share most of their code, and warming up a JVM for each would take many minutes.
 */
public final class DepositRun {

  private static final List<Load> LOADS =
      List.of(new Load(1, 1), new Load(16, 1), new Load(100, 4));
  private static final Duration WARM_UP_MAX = Duration.ofSeconds(60);
  private static final Duration WARM_UP_SLICE = Duration.ofMillis(250);
  private static final double IDLE_JIT_SHARE_MAX = 0.1;

  /** Threads that are divided evenly among instances of the application. */
  private record Load(int threads, int instances) {}

  /** A variant with a load, and an account of its own. */
  private static final class Series {
    final Variant variant;
    final Load load;
    final Bank bank;
    final long account;
    final List<LongConsumer> depositByInstance;
    final List<Slice> slices = new ArrayList<>();
    long calls;

    Series(Variant variant, Load load, int instancesMax, Bank bank) {
      this.variant = variant;
      this.load = load;
      this.bank = bank;
      account = bank.openAccount();
      depositByInstance =
          IntStream.range(0, Math.min(load.instances(), instancesMax))
              .mapToObj(i -> bank.deposit(variant, i))
              .toList();
    }

    DepositResult result() {
      long lost = calls - bank.balance(account) / Accounts.AMOUNT;
      return new DepositResult(variant, load.threads(), depositByInstance.size(), slices, lost);
    }
  }

  private final DelayProxy proxy;
  private final ExecutorService workers =
      Executors.newFixedThreadPool(LOADS.stream().mapToInt(Load::threads).max().orElseThrow());
  private final List<Series> allSeries = new ArrayList<>();

  private DepositRun(
      DelayProxy proxy, int instancesMax, Bank onRedis, Bank noAutoCommit, Bank onSqlStore) {
    this.proxy = proxy;
    for (Load load : LOADS) {
      for (Variant variant : Variant.values()) {
        if (load.instances() == 1 || variant.runsInSeveralInstances()) {
          Bank redisBank = variant == Variant.FENCED_REDIS_NO_AUTO_COMMIT ? noAutoCommit : onRedis;
          allSeries.add(
              new Series(
                  variant, load, instancesMax, variant.usesSqlStore() ? onSqlStore : redisBank));
        }
      }
    }
  }

  /**
   * Starts the servers, and measures. A call that throws ends the run.
   *
   * @param delay the time added to each round trip
   * @param report receives the report's line about the database server
   */
  public static List<DepositResult> run(
      Database database, Settings settings, Duration delay, Consumer<String> report)
      throws IOException, InterruptedException {
    try (DatabaseServer server = database.start();
        RedisServer redis = RedisServer.builder().executable(settings.redis()).start();
        DelayProxy proxy = new DelayProxy();
        Bank onRedis =
            new Bank(
                proxy,
                database,
                server,
                "on_redis",
                "holdfast.url=" + proxy.route(redis.uri()),
                "holdfast.jdbc.initialize-schema=always");
        Bank noAutoCommit =
            new Bank(
                proxy,
                database,
                server,
                "no_auto_commit",
                "holdfast.url=" + proxy.route(redis.uri()),
                "holdfast.jdbc.initialize-schema=always",
                "spring.datasource.hikari.auto-commit=false");
        Bank onSqlStore =
            new Bank(proxy, database, server, "on_sql_store", "holdfast.store=jdbc")) {
      report.accept("server    " + onRedis.serverVersion());
      DepositRun run = new DepositRun(proxy, settings.jvmsMax(), onRedis, noAutoCommit, onSqlStore);
      try {
        run.warmUp(settings);
        proxy.setDelay(delay);
        return run.measure(settings);
      } finally {
        run.workers.shutdownNow();
      }
    }
  }

  private void warmUp(Settings settings) throws InterruptedException {
    System.err.println("warming up");
    if (settings.warmUp().isPresent()) {
      for (Series series : allSeries) {
        runSlice(series, settings.warmUp().get());
      }
      return;
    }
    long end = System.nanoTime() + WARM_UP_MAX.toNanos();
    double jitShare;
    do {
      long start = System.nanoTime();
      long jitNanos = 0;
      for (Series series : allSeries) {
        jitNanos += runSlice(series, WARM_UP_SLICE).jitNanos();
      }
      jitShare = (double) jitNanos / (System.nanoTime() - start);
    } while (jitShare >= IDLE_JIT_SHARE_MAX && System.nanoTime() - end < 0);
  }

  private List<DepositResult> measure(Settings settings) throws InterruptedException {
    for (int round = 0; round < settings.rounds(); round++) {
      System.err.println("round " + (round + 1) + " of " + settings.rounds());
      for (Load load : LOADS) {
        List<Series> order = new ArrayList<>(allSeries);
        order.removeIf(series -> !series.load.equals(load));
        Collections.rotate(order, -round);
        for (Series series : order) {
          series.slices.add(runSlice(series, settings.slice()));
        }
      }
    }
    return allSeries.stream().map(Series::result).toList();
  }

  private Slice runSlice(Series series, Duration length) throws InterruptedException {
    long cpu = cpuNanos();
    long jit = JitTime.nanos();
    long roundTrips = proxy.roundTrips();
    long start = System.nanoTime();
    LongAccumulator longestCall = new LongAccumulator(Math::max, 0);
    List<Callable<Long>> tasks = new ArrayList<>();
    for (int thread = 0; thread < series.load.threads(); thread++) {
      LongConsumer deposit = series.depositByInstance.get(thread % series.depositByInstance.size());
      tasks.add(() -> {
        long done = 0;
        do {
          long called = System.nanoTime();
          deposit.accept(series.account);
          longestCall.accumulate(System.nanoTime() - called);
          done++;
        } while (System.nanoTime() - start < length.toNanos());
        return done;
      });
    }
    long calls = 0;
    for (Future<Long> done : workers.invokeAll(tasks)) {
      try {
        calls += done.get();
      } catch (ExecutionException e) {
        throw new IllegalStateException("A deposit failed: " + series.variant.title(), e);
      }
    }
    series.calls += calls;
    return new Slice(
        calls,
        System.nanoTime() - start,
        longestCall.get(),
        proxy.roundTrips() - roundTrips,
        cpuNanos() - cpu,
        JitTime.nanos() - jit);
  }

  private long cpuNanos() {
    Duration process = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    return process.toNanos() - proxy.usage().cpuNanos();
  }
}
