package dev.holdfast.verification.chaos;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.history.HistoryChecker;
import dev.holdfast.testing.history.Primitive;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import dev.holdfast.verification.chaos.ChaosReport.Writes;
import dev.holdfast.verification.chaos.worker.GuardedCounter;
import dev.holdfast.verification.chaos.worker.PlantedBug;
import dev.holdfast.verification.chaos.worker.WorkerOptions;
import dev.holdfast.verification.chaos.worker.WorkerStats;
import dev.holdfast.verification.chaos.worker.WorkerStats.Snapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs worker processes that contend for a few locks under kills, pauses and network faults, and
 * then checks their logs.
 *
 * <p>The seed determines the random choices. It does not reproduce a run exactly, because the
 * timing of real processes varies.
 */
final class ChaosRun {

  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * After the run, a killed process's lock requests may take a TTL to expire. This is the extra
   * time allowed on a slow machine.
   */
  private static final Duration ACQUIRE_TIMEOUT_SLACK = Duration.ofSeconds(10);

  /** How long a run may exceed its duration to complete the required faults and leases. */
  private static final Duration OVERTIME_MAX = Duration.ofMinutes(4);

  /** The critical sections that each worker must complete per primitive before the run may end. */
  private static final int LEASES_PER_PRIMITIVE_MIN = 3;

  /**
   * Replaces {@link #LEASES_PER_PRIMITIVE_MIN} in a run with a planted (deliberate) bug, because
   * exposing the bug takes more leases.
   */
  private static final int PLANTED_BUG_LEASES_MIN = 30;

  private final List<WorkerSlot> slots = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final ChaosOptions options;
  private final Path folder;
  private final Consumer<String> progress;

  /**
   * Prepares a run.
   *
   * @param folder an empty folder for the logs
   * @param progress receives periodic progress messages
   */
  ChaosRun(ChaosOptions options, Path folder, Consumer<String> progress) {
    this.options = options;
    this.folder = folder;
    this.progress = progress;
  }

  /** Executes the run and checks its results. */
  ChaosReport run() throws IOException {
    try (StoreServers servers = options.store().start(options.ttl(), options.dataLoss());
        RedisServer counterServer = RedisServer.start(RedisVersion.EMBEDDED_6_2);
        GuardedCounter counter = new GuardedCounter(counterServer.host(), counterServer.port())) {
      setPermits(servers);
      for (int i = 1; i <= options.processes(); i++) {
        slots.add(new WorkerSlot(i, options, folder, servers, counterServer.port()));
      }
      slots.forEach(WorkerSlot::awaitReady);
      await(
          "the first lease of every worker",
          () -> slots.stream().allMatch(WorkerSlot::hasCompletedLease));
      FaultScheduler scheduler = new FaultScheduler(slots, servers, counter, options);
      long startNanos = System.nanoTime();
      try {
        injectFaults(scheduler);
        progress.accept("Waiting until all faults and requests have ended.");
        awaitRecovery(scheduler, servers);
      } catch (FaultSequence.StepTimeoutException e) {
        // The logs may explain the timeout, so they are still checked.
        problems.add(
            "%s%s; faults in progress: %s"
                .formatted(
                    e.getMessage(),
                    e.getCause() == null ? "" : ": " + e.getCause(),
                    scheduler.abort()));
      } finally {
        Files.write(folder.resolve("faults.txt"), scheduler.timeline());
      }
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      slots.forEach(WorkerSlot::requestExit);
      slots.forEach(WorkerSlot::awaitNormalExit);
      slots.forEach(slot -> problems.addAll(slot.problems()));
      return new ChaosReport(
          options,
          elapsed,
          HistoryChecker.check(
              folder, scheduler.killed(), servers.forcedSessionEnds(), servers.clockStepWindows()),
          slots.stream().map(WorkerSlot::finalStats).reduce(Snapshot.ZERO, Snapshot::plus),
          scheduler.completed(),
          writes(counter),
          leftovers(servers),
          problems);
    } finally {
      slots.forEach(WorkerSlot::close);
    }
  }

  private void setPermits(StoreServers servers) {
    if (options.primitives().contains(Primitive.SEMAPHORE)) {
      try (LockClient client = connect(servers)) {
        int extra = options.plantedBug() == PlantedBug.EXTRA_PERMIT ? 1 : 0;
        client.semaphore(WorkerOptions.SEMAPHORE).trySetPermits(WorkerOptions.PERMITS + extra);
      }
    }
  }

  /** Connects with long timeouts, so that a busy machine does not fail the run. */
  private LockClient connect(StoreServers servers) {
    String uri = servers.uri() + "?connectTimeout=60s&timeout=30s" + servers.addressOptions();
    return options.usesLongestTtl()
        ? LockClient.builder(uri + options.longestTtlOption()).sessionTtl(options.ttl()).connect()
        : LockClient.connect(uri + options.longestTtlOption());
  }

  private void injectFaults(FaultScheduler scheduler) {
    Random random = new Random(options.seed());
    long startNanos = System.nanoTime();
    long nextFaultNanos = 0;
    long progressNanos = PROGRESS_NANOS;
    while (true) {
      long elapsedNanos = System.nanoTime() - startNanos;
      long overtimeNanos = elapsedNanos - options.duration().toNanos();
      if (overtimeNanos > OVERTIME_MAX.toNanos()
          || (overtimeNanos >= 0 && hasRequiredCoverage(scheduler))) {
        return;
      }
      if (elapsedNanos >= nextFaultNanos) {
        if (overtimeNanos < 0) {
          scheduler.startNext();
          nextFaultNanos = elapsedNanos + faultIntervalNanos(random);
        } else {
          scheduler.startMissing();
          nextFaultNanos = elapsedNanos + options.ttl().toNanos() / 10;
        }
      }
      scheduler.tick();
      if (elapsedNanos >= progressNanos) {
        progressNanos += PROGRESS_NANOS;
        reportProgress(scheduler, elapsedNanos);
      }
      LockSupport.parkNanos(TICK_NANOS);
    }
  }

  /** Whether the run has exercised all required faults and primitives, and any lock cache. */
  private boolean hasRequiredCoverage(FaultScheduler scheduler) {
    return scheduler.missingRequired().isEmpty()
        && allWorkersCompletedEnoughLeases()
        && (!options.usesLockCache() || totalStats().get(WorkerStats.CACHE_HITS) > 0);
  }

  private boolean allWorkersCompletedEnoughLeases() {
    int min =
        options.plantedBug() == PlantedBug.NONE ? LEASES_PER_PRIMITIVE_MIN : PLANTED_BUG_LEASES_MIN;
    return slots.stream()
        .map(WorkerSlot::stats)
        .allMatch(
            counts -> options.primitives().stream().allMatch(p -> counts.get(p.name()) >= min));
  }

  private void awaitRecovery(FaultScheduler scheduler, StoreServers servers) {
    while (!scheduler.isIdle()) {
      LockSupport.parkNanos(TICK_NANOS);
      scheduler.tick();
    }
    await("the servers to recover", servers::isHealthy);
    for (WorkerSlot slot : slots) {
      long before = slot.stats().leases();
      await(slot.name() + " to acquire a lease again", () -> slot.stats().leases() > before);
    }
  }

  private static void await(String description, BooleanSupplier condition) {
    FaultSequence poll = new FaultSequence().await(description, condition);
    while (!poll.advance()) {
      LockSupport.parkNanos(10 * TICK_NANOS);
    }
  }

  /**
   * Returns a random delay until the next fault, which leaves the workers time to acquire locks.
   */
  private long faultIntervalNanos(Random random) {
    long ttlNanos = options.ttl().toNanos();
    return options.meanIdleTime().toNanos() + ttlNanos / 20 + random.nextLong(ttlNanos / 2);
  }

  private Snapshot totalStats() {
    return slots.stream().map(WorkerSlot::stats).reduce(Snapshot.ZERO, Snapshot::plus);
  }

  private void reportProgress(FaultScheduler scheduler, long elapsedNanos) {
    Snapshot sum = totalStats();
    progress.accept(
        "%3d s: %d leases, %d lost, %d faults"
            .formatted(
                TimeUnit.NANOSECONDS.toSeconds(elapsedNanos),
                sum.leases(),
                sum.get(WorkerStats.LOST),
                scheduler.completed().values().stream().mapToLong(Long::longValue).sum()));
  }

  private Writes writes(GuardedCounter counter) {
    List<String> locks = WorkerOptions.lockNames(options.lockCount());
    long accepted = locks.stream().mapToLong(counter::accepted).sum();
    return new Writes(
        accepted,
        locks.stream().mapToLong(counter::rejected).sum(),
        accepted - locks.stream().mapToLong(counter::value).sum());
  }

  /**
   * Checks that each lock can be acquired again, and returns the holder and waiter keys that still
   * remain in the store.
   */
  private List<String> leftovers(StoreServers servers) {
    Duration timeout = options.ttl().plus(ACQUIRE_TIMEOUT_SLACK);
    try (LockClient client = connect(servers)) {
      for (String lock : WorkerOptions.lockNames(options.lockCount())) {
        try (Lease lease = client.lock(lock).acquire(timeout)) {
          progress.accept(lock + " is free again; its token is " + lease.fencingToken());
        }
      }
      if (options.primitives().contains(Primitive.SEMAPHORE)) {
        client.semaphore(WorkerOptions.SEMAPHORE).acquire(WorkerOptions.PERMITS, timeout).close();
      }
      return servers.leftovers();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while checking for leftover keys", e);
    } catch (RuntimeException e) {
      problems.add("After the run a lock was not free within " + timeout + ": " + e);
      return List.of();
    }
  }
}
