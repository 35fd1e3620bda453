package dev.holdfast.verification.chaos;

import dev.holdfast.verification.chaos.worker.Breakpoint.Location;
import dev.holdfast.verification.chaos.worker.GuardedCounter;
import dev.holdfast.verification.chaos.worker.WorkerOptions;
import dev.holdfast.verification.chaos.worker.WorkerStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Chooses random faults and drives them to completion. A blocking fault makes a lock unavailable to
 * all workers for about a TTL. A required fault must be completed at least once per run. A
 * breakpoint keeps a worker thread inside its critical section while a fault is injected.
 *
 * <p>Confined to one thread, which calls {@link #tick} periodically.
 */
final class FaultScheduler {

  /**
   * The minimum number of leases between two blocking faults, so that the workers still make
   * progress.
   */
  private static final int COOLDOWN_LEASES = 20;

  /** A fault in progress. */
  private record ActiveFault(FaultParameters params, boolean usesBreakpoint, FaultSequence steps) {}

  private final List<WorkerSlot> slots;
  private final StoreServers servers;
  private final GuardedCounter counter;
  private final Duration ttl;
  private final boolean expectsReclaims;
  private final List<String> locks;
  private final Random random;
  private final Set<FaultKind> applicable = FaultKind.common();
  private final List<FaultKind> upcoming = new ArrayList<>();
  private final List<ActiveFault> active = new ArrayList<>();
  private final Set<String> killed = new HashSet<>();
  private final Map<FaultKind, Long> completed = new EnumMap<>(FaultKind.class);
  private final List<String> timeline = new ArrayList<>();
  private long cooldownUntilNanos = System.nanoTime();
  private long cooldownUntilLeases;

  FaultScheduler(
      List<WorkerSlot> slots, StoreServers servers, GuardedCounter counter, ChaosOptions options) {
    this.slots = slots;
    this.servers = servers;
    this.counter = counter;
    this.ttl = options.ttl();
    this.expectsReclaims = options.usesLongestTtl();
    this.locks = WorkerOptions.lockNames(options.lockCount());
    this.random = new Random(options.seed());
    applicable.addAll(servers.faults());
    applicable.removeIf(kind -> !options.injects(kind));
    applicable.forEach(kind -> completed.put(kind, 0L));
    refill();
    // The required faults come first, because the run is extended until all of them have been
    // completed.
    List<FaultKind> required = new ArrayList<>(missingRequired());
    Collections.shuffle(required, random);
    upcoming.addAll(0, required);
  }

  /** Names of the processes that were killed. */
  Set<String> killed() {
    return killed;
  }

  /** How often each applicable fault was completed; skipped ones do not count. */
  Map<FaultKind, Long> completed() {
    return completed;
  }

  /** When each fault began and ended, on the clock of the workers' logs. */
  List<String> timeline() {
    return timeline;
  }

  /** The required faults that have not been completed yet. */
  List<FaultKind> missingRequired() {
    return applicable.stream().filter(this::isMissing).toList();
  }

  private boolean isMissing(FaultKind kind) {
    return completed.getOrDefault(kind, 0L) < kind.requiredCount()
        || (kind.losesLeases()
            && expectsReclaims
            && slots.stream().allMatch(slot -> slot.stats().get(WorkerStats.RECLAIMED) == 0));
  }

  boolean isIdle() {
    return active.isEmpty();
  }

  /** Advances the faults in progress. */
  void tick() {
    for (ActiveFault running : List.copyOf(active)) {
      if (running.steps().advance()) {
        active.remove(running);
        recordEvent(running.steps().skipped() ? "skipped" : "end", running.params());
        completed.merge(running.params().kind(), running.steps().skipped() ? 0L : 1L, Long::sum);
        if (running.params().kind().blocksAllWorkers()) {
          cooldownUntilNanos =
              System.nanoTime() + (missingRequired().isEmpty() ? ttl.toNanos() : 0);
          cooldownUntilLeases = leases() + COOLDOWN_LEASES;
        }
      }
    }
  }

  /**
   * Ends the faults in progress and describes them. A fault that stayed in place, such as an open
   * snapshot, would falsify the checks after the run.
   */
  List<String> abort() {
    List<String> aborted = new ArrayList<>();
    for (ActiveFault running : active) {
      running.steps().cleanUp();
      recordEvent("aborted", running.params());
      aborted.add(
          ChaosReport.label(running.params().kind()) + " " + running.params().slot().name());
    }
    active.clear();
    return aborted;
  }

  /** Starts the first fault in the shuffled {@link #upcoming} list that can start now. */
  void startNext() {
    startFirstPossible(upcoming)
        .ifPresentOrElse(upcoming::remove, this::refillIfOnlyPostponedRemain);
  }

  /** Starts a required fault that is neither completed nor in progress. */
  void startMissing() {
    List<FaultKind> candidates = new ArrayList<>(missingRequired());
    active.forEach(running -> candidates.remove(running.params().kind()));
    startFirstPossible(candidates);
  }

  /** Required faults and server faults may be postponed for long, so they do not delay a refill. */
  private void refillIfOnlyPostponedRemain() {
    if (upcoming.stream().allMatch(kind -> kind.isRequired() || kind.isServerFault())) {
      refill();
    }
  }

  /**
   * Refills the list of upcoming faults. Kinds that are still in it are not added again, so that
   * postponed kinds do not accumulate.
   */
  private void refill() {
    List<FaultKind> additional = new ArrayList<>(FaultKind.weighted(applicable));
    additional.removeAll(upcoming);
    Collections.shuffle(additional, random);
    upcoming.addAll(additional);
  }

  private Optional<FaultKind> startFirstPossible(List<FaultKind> candidates) {
    if (active.stream().anyMatch(running -> running.params().kind().runsAlone())) {
      return Optional.empty();
    }
    // Usually targets a worker without an active fault. Sometimes targets any worker, so that
    // paused or partitioned workers are killed too.
    List<WorkerSlot> unaffected = slots.stream().filter(this::isUnaffected).toList();
    List<WorkerSlot> eligible =
        unaffected.size() <= slots.size() / 2 || random.nextInt(4) == 0 ? slots : unaffected;
    WorkerSlot slot = eligible.get(random.nextInt(eligible.size()));
    String lock = locks.get(random.nextInt(locks.size()));
    Duration duration = Duration.ofNanos(random.nextLong(ttl.toNanos() / 2));
    for (FaultKind kind : candidates.stream().distinct().toList()) {
      if (isPossibleNow(kind, slot)) {
        if (kind.runsAlone() && !isIdle()) {
          // Starting other faults meanwhile could postpone this one forever.
          return Optional.empty();
        }
        HolderState holder =
            maySetBreakpoint(slot)
                ? HolderState.after(kind, completed.getOrDefault(kind, 0L))
                : HolderState.CONTENDING;
        start(new FaultParameters(kind, slot, lock, duration, random), holder);
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }

  private boolean isPossibleNow(FaultKind kind, WorkerSlot slot) {
    if (kind.blocksAllWorkers() && !mayStartBlockingFault()) {
      return false;
    }
    if (kind.losesLeases() && !maySetBreakpoint(slot)) {
      return false;
    }
    if (kind.isServerFault()) {
      boolean busy = active.stream().anyMatch(running -> running.params().kind().isServerFault());
      return (!busy || servers.faultsMayOverlap()) && FaultSequence.evaluate(servers::isHealthy);
    }
    return switch (kind) {
      // Only one replacement JVM starts at a time, because startups would saturate a busy machine.
      case KILL ->
          slots.stream().allMatch(WorkerSlot::hasCompletedLease)
              && faultsOn(slot).noneMatch(ActiveFault::usesBreakpoint);
      case TERM, PAUSE_BEFORE_WRITE -> maySetBreakpoint(slot);
      default -> isUnaffected(slot);
    };
  }

  /**
   * The active faults that involve this worker. A server fault does so only through a breakpoint.
   */
  private Stream<ActiveFault> faultsOn(WorkerSlot slot) {
    return active.stream()
        .filter(running -> running.params().slot() == slot)
        .filter(running -> running.usesBreakpoint() || !running.params().kind().isServerFault());
  }

  private boolean isUnaffected(WorkerSlot slot) {
    return faultsOn(slot).findAny().isEmpty() && slot.hasPrinted("ready");
  }

  private boolean maySetBreakpoint(WorkerSlot slot) {
    return isUnaffected(slot) && slot.hasCompletedLease();
  }

  private boolean mayStartBlockingFault() {
    return active.stream().noneMatch(running -> running.params().kind().blocksAllWorkers())
        && System.nanoTime() - cooldownUntilNanos >= 0
        && leases() >= cooldownUntilLeases;
  }

  private long leases() {
    return slots.stream().mapToLong(slot -> slot.stats().leases()).sum();
  }

  private void start(FaultParameters params, HolderState holder) {
    recordEvent("begin", params);
    FaultKind kind = params.kind();
    WorkerSlot slot = params.slot();
    FaultSequence fault = new FaultSequence();
    boolean usesBreakpoint =
        kind == FaultKind.TERM
            || kind == FaultKind.PAUSE_BEFORE_WRITE
            || holder != HolderState.CONTENDING;
    if (kind == FaultKind.LOSSY_FAILOVER) {
      // The replicas must have the workers' sessions, but not the lease at the breakpoint.
      slots.forEach(fault::awaitProgress);
      if (holder == HolderState.CUT_OFF && isMissing(kind)) {
        stopRequests(params, fault);
      }
      servers.stallReplication(params, fault);
    }
    if (usesBreakpoint) {
      Location location =
          kind == FaultKind.PAUSE_BEFORE_WRITE ? Location.BEFORE_WRITE : Location.WORKING;
      fault
          .run(() -> slot.setBreakpoint(location, params.lock(), kind))
          .awaitOrSkip(ttl.multipliedBy(2), slot::hasReachedBreakpoint)
          .cleanup(slot::clearBreakpoint);
    }
    if (holder == HolderState.CUT_OFF) {
      NetworkFaults.cutOff(slot.network(), fault);
    }
    switch (kind) {
      case KILL -> killed.add(slot.killAndReplace());
      case TERM -> terminate(params, fault);
      case PAUSE_BEFORE_WRITE -> pauseUntilNextHolderWrites(params, fault);
      case LONG_PAUSE ->
          fault.applyFor(ttl.plus(params.duration().multipliedBy(2)), slot::pause, slot::resume);
      case SHORT_PAUSE -> fault.applyFor(params.duration(), slot::pause, slot::resume);
      case SLOW_CLIENT -> servers.addFaultSteps(params, fault);
      default -> {
        if (kind.isServerFault()) {
          servers.addFaultSteps(params, fault);
          // Keeps the holder at its breakpoint for another half TTL, so that it still holds the
          // lock when the other workers reach the new primary.
          fault.delay(usesBreakpoint ? ttl.dividedBy(2) : Duration.ZERO);
        } else {
          NetworkFaults.start(params, fault);
        }
      }
    }
    active.add(new ActiveFault(params, usesBreakpoint, fault));
  }

  /**
   * Keeps the worker idle until its next breakpoint. If the replicas had an earlier lease or queue
   * place of a worker that is cut off, that alone would block the lock after the failover.
   */
  private void stopRequests(FaultParameters params, FaultSequence fault) {
    fault
        .run(() -> params.slot().setBreakpoint(Location.IDLE, params.lock(), params.kind()))
        .awaitOrSkip(ttl.multipliedBy(2), params.slot()::hasReachedBreakpoint)
        // Cancellation and replication are asynchronous.
        .delay(ttl.dividedBy(10));
  }

  /**
   * Sends SIGTERM to a working holder. The work sometimes outlasts a TTL, so the lease must be
   * renewed during the shutdown.
   */
  private void terminate(FaultParameters params, FaultSequence fault) {
    WorkerSlot slot = params.slot();
    fault
        .run(slot::terminate)
        .await(slot.name() + " to receive SIGTERM", () -> slot.hasPrinted("terminating"))
        .delay(ttl.dividedBy(4).plus(params.duration().multipliedBy(2)))
        .run(slot::clearBreakpoint)
        .await(slot.name() + " to exit after SIGTERM", slot::hasExited)
        .run(slot::replaceTerminated);
  }

  /**
   * Pauses a worker just before it writes the counter, until another holder has written. The
   * counter's fencing token check must then reject the paused write, or an update is lost.
   */
  private void pauseUntilNextHolderWrites(FaultParameters params, FaultSequence fault) {
    AtomicLong before = new AtomicLong();
    fault
        .run(params.slot()::pause)
        .run(() -> before.set(counter.accepted(params.lock())))
        .awaitOrSkip(ttl.multipliedBy(5), () -> counter.accepted(params.lock()) > before.get())
        .cleanup(params.slot()::resume);
  }

  private void recordEvent(String event, FaultParameters params) {
    timeline.add(
        "%d %s %s %s %s"
            .formatted(
                System.nanoTime(), event, params.kind(), params.slot().name(), params.lock()));
  }
}
