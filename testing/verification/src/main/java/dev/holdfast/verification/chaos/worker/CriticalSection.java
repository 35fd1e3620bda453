package dev.holdfast.verification.chaos.worker;

import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.testing.history.HistoryEvent.ReleaseStatus;
import dev.holdfast.verification.chaos.worker.Breakpoint.Location;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Works under one lease in several steps, checks the lease before each step, and then releases it.
 * Confined to one thread.
 */
final class CriticalSection {

  /** These bits of a fencing token are nonzero after a handoff between threads of one process. */
  private static final long TOKEN_HANDOFF_MASK = 1_023;

  private static final long WORK_PAST_EXPIRY_NANOS = TimeUnit.MILLISECONDS.toNanos(60);
  private static final long LONG_WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final long SHORT_WORK_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /**
   * A thread's mean idle time divided by the maximum length of a work step. Work grows with the
   * idle time, so that a slower run still has contention.
   */
  private static final int IDLE_TO_WORK_RATIO = 20;

  private final Worker worker;
  private final GuardedCounter counter;
  private final Random random;
  private final LoggedRequest request;
  private final HeldLease held;
  private final PlantedBug plantedBug;
  private boolean releasedEarly;

  CriticalSection(
      Worker worker, GuardedCounter counter, Random random, LoggedRequest request, HeldLease held) {
    this.worker = worker;
    this.counter = counter;
    this.random = random;
    this.request = request;
    this.held = held;
    this.plantedBug = worker.options().plantedBug();
  }

  void run() {
    request.logGrant(held);
    if (held.tokens().values().stream().anyMatch(token -> (token & TOKEN_HANDOFF_MASK) != 0)) {
      worker.stats().count(WorkerStats.HANDED_OFF);
    }
    // A lease with a short lease time would expire before the fault is injected, so it skips the
    // breakpoint.
    long shortLeaseMillis =
        Math.min(AcquireStyle.LEASE_MILLIS_MAX, worker.options().ttl().toMillis() / 2);
    boolean outlastsFault = held.remaining().get().toMillis() > shortLeaseMillis;
    Optional<Breakpoint> claimed =
        outlastsFault
            ? worker.tryClaimBreakpoint(Location.WORKING, request.names())
            : Optional.empty();
    boolean valid = true;
    while (valid && claimed.isPresent() && !claimed.get().isCleared()) {
      // Each step lasts half a TTL. If a bug releases the lease early, the step then overlaps the
      // next holder's work, and the checker detects it.
      valid = runStep(() -> workAt(claimed.get()));
    }
    for (int i = random.nextInt(3); valid && i >= 0; i--) {
      valid = runStep(this::work);
    }
    if (valid) {
      worker.stats().count(request.spec().primitive().name());
    }
    if (release() == ReleaseStatus.RELEASED) {
      claimed.ifPresent(breakpoint -> worker.stats().count(breakpoint.fault()));
    }
    if (held.lossNotifications().get() > 1) {
      worker.reportProblem("The loss of one lease was reported more than once", null);
    }
  }

  /** Returns false, without working, if the lease is lost. */
  private boolean runStep(Runnable work) {
    long deadlineNanos = worker.log().now() + held.remaining().get().toNanos();
    if (!request.checkAndLogHeld(held, plantedBug.ignoresLoss() ? () -> true : held.isHeld())) {
      return false;
    }
    work.run();
    request.logWork(held, deadlineNanos);
    return true;
  }

  private void workAt(Breakpoint breakpoint) {
    if (plantedBug == PlantedBug.CLOSE_ON_TERM && worker.awaitSigterm()) {
      held.release().run();
      releasedEarly = true;
    }
    breakpoint.awaitCleared(worker.options().ttl().toNanos() / 2);
  }

  private void work() {
    if (request.spec().primitive().exclusive()) {
      held.tokens().forEach(this::increment);
    } else {
      simulateWork();
    }
  }

  /** A read-modify-write, which loses an update if a stale write is accepted. */
  private void increment(String name, long token) {
    long value = counter.read(name, tokenForGuard(token));
    if (value >= 0) {
      simulateWork();
      worker
          .tryClaimBreakpoint(Location.BEFORE_WRITE, List.of(name))
          .ifPresent(breakpoint -> breakpoint.awaitCleared(Long.MAX_VALUE));
      counter.write(name, tokenForGuard(token), value + 1);
    }
  }

  /**
   * Sleeps to simulate work. An interrupt ends the sleep early, and the interrupt flag stays set
   * during the release.
   */
  private void simulateWork() {
    long usualNanos =
        SHORT_WORK_NANOS + worker.options().meanIdleTime().toNanos() / IDLE_TO_WORK_RATIO;
    long bound = random.nextInt(400) == 0 ? LONG_WORK_NANOS : usualNanos;
    LockSupport.parkNanos(
        plantedBug.ignoresLoss() ? WORK_PAST_EXPIRY_NANOS : random.nextLong(bound));
  }

  /**
   * The token to present to the fencing check: the real one, unless a deliberate bug replaces it.
   */
  private long tokenForGuard(long token) {
    return switch (plantedBug) {
      case FORGED_TOKEN -> System.nanoTime();
      case UNFENCED -> 1;
      default -> token;
    };
  }

  private ReleaseStatus release() {
    long releaseNanos = worker.log().now();
    ReleaseStatus outcome = ReleaseStatus.RELEASED;
    try {
      if (!releasedEarly) {
        held.release().run();
      }
    } catch (LockLostException e) {
      // The DEAF bug ignores the loss.
      outcome = plantedBug == PlantedBug.DEAF ? ReleaseStatus.RELEASED : ReleaseStatus.LOST;
    } catch (ReleaseUnknownException e) {
      outcome = ReleaseStatus.UNKNOWN;
    } catch (RuntimeException | Error e) {
      outcome = ReleaseStatus.UNKNOWN;
      worker.reportProblem("A release failed", e);
    }
    request.logRelease(held, releaseNanos, outcome);
    return outcome;
  }
}
