package dev.holdfast.engine;

import dev.holdfast.engine.latch.LatchRegistry;
import dev.holdfast.engine.partition.Members;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.ClosingTasks;
import dev.holdfast.engine.session.SessionManager;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.PausesGrants;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Terminates a client after its holders have finished. A lease that is still in use is never
 * released: it is left to expire.
 *
 * <pre>
 * OPEN     --close or shutdown-->                      DRAINING
 * DRAINING --holders finished, or timeout elapsed-->   CLOSED
 * CLOSED   --disconnected-->                           TERMINATED
 * </pre>
 *
 * <p>Runs on application threads and the shutdown hook. Several may drain at once; the one that
 * sets {@code closed} disconnects.
 */
final class ClientLifecycle {

  private static final Logger LOGGER = System.getLogger(HoldfastClient.class.getName());
  private static final long CLOSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long MIN_DISCONNECT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long FAILOVER_WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long DISCONNECT_RESERVE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MAX_THREADS_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
  static final long MIN_THREADS_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The timeout of one call, its end, and whether the call is {@code close()}. */
  private record Call(long timeoutNanos, long deadlineNanos, boolean closing) {}

  // Not the client's clock: an injected one may not advance, and the JVM must exit regardless.
  private final TimeSource time = new SystemTime();
  private final ClientComponents components;
  private final Collection<LocalQueue> queues;
  private final LatchRegistry latches;
  private final List<SessionManager> sessionManagers;
  private final ClosingTasks closingTasks;
  private final GrantCache grantCache;
  private final Members groupMembers;
  private final AtomicReference<@Nullable Drain> draining = new AtomicReference<>();
  private final AtomicBoolean drainsInBackground = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();
  // The leases left to expire at shutdown. Written by the thread that set {@code closed}.
  private volatile Set<EngineLease> abandonedLeases = Set.of();

  ClientLifecycle(
      ClientComponents components,
      Collection<LocalQueue> queues,
      LatchRegistry latches,
      List<SessionManager> sessionManagers,
      ClosingTasks closingTasks,
      GrantCache grantCache,
      Members groupMembers) {
    this.components = components;
    this.queues = queues;
    this.latches = latches;
    this.sessionManagers = sessionManagers;
    this.closingTasks = closingTasks;
    this.grantCache = grantCache;
    this.groupMembers = groupMembers;
    if (components.options().shutdownHook()) {
      ShutdownHook hook =
          ShutdownHook.install(() -> shutdown(components.options().shutdownTimeout()));
      // The hook is removed only after termination, so that the JVM does not halt in the middle of
      // another thread's close().
      var _ = terminated.thenRun(hook::remove);
    }
  }

  boolean closed() {
    return closed.get();
  }

  /**
   * Whether an acquisition may start. While the client drains, it is admitted only if it may be
   * nested in a current holder's work.
   */
  boolean admits(ResourceId resource, AcquireSpec spec) {
    Drain drain = draining.get();
    return drain == null || drain.admissionFilter().test(resource, spec);
  }

  /** Whether a lease was lost because it outlasted the shutdown timeout. */
  boolean abandoned(EngineLease lease) {
    return abandonedLeases.contains(lease);
  }

  void close() {
    if (closed.get()) {
      return;
    }
    long timeoutNanos = Waits.checkedNanos(components.options().shutdownTimeout());
    long deadlineNanos = time.nanos() + timeoutNanos;
    Drain drain = startDrain();
    drain.addCloser();
    terminate(drain, new Call(timeoutNanos, deadlineNanos, /* closing= */ true));
  }

  void shutdown(Duration timeout) {
    long timeoutNanos = Waits.checkedNanos(timeout);
    terminate(
        startDrain(), new Call(timeoutNanos, time.nanos() + timeoutNanos, /* closing= */ false));
  }

  private void terminate(Drain drain, Call call) {
    BooleanSupplier drained =
        call.closing() ? drain::advanceAndCheckOthersDrained : drain::advanceAndCheckDrained;
    boolean timeLeft =
        awaitHolders(drain, drained, call) && call.deadlineNanos() - time.nanos() > 0;
    List<EngineLease> ofClosers = call.closing() ? drain.leasesOfClosers() : List.of();
    if (!timeLeft || (ofClosers.isEmpty() && !outlastsExit(drain))) {
      finish(drain, call);
      return;
    }
    // The remaining leases may never be released while this thread waits, so they must not delay
    // it. Keep renewing them, because they may protect work on other threads, such as the work for
    // which another shutdown hook waits.
    awaitReleases(drain, time.nanos() + CLOSE_TIMEOUT_NANOS);
    if (drainsInBackground.compareAndSet(false, true)) {
      warnOfOpenLeases(ofClosers);
      Runnable rest =
          () -> {
            awaitHolders(drain, () -> drain.advanceAndCheckDrained() && !outlastsExit(drain), call);
            finish(drain, call);
          };
      Thread drainThread = new Thread(rest, "holdfast-drain");
      drainThread.setDaemon(true);
      drainThread.start();
    }
  }

  private static boolean outlastsExit(Drain drain) {
    return ShutdownHook.jvmExiting() && !drain.inUse().isEmpty();
  }

  private boolean awaitHolders(Drain drain, BooleanSupplier drained, Call call) {
    if (poll(drained, call.deadlineNanos() - call.timeoutNanos() / 2)) {
      return true;
    }
    // Half of the timeout has passed. Until now, every thread could acquire locks while a
    // Lease handle was open, because any thread may be working under that handle. Admit only
    // holders from here on, so that no new work starts just before the deadline.
    drain.admitHoldersOnly();
    return poll(drained, call.deadlineNanos());
  }

  private void warnOfOpenLeases(List<EngineLease> inUse) {
    if (!inUse.isEmpty()) {
      LOGGER.log(
          Level.WARNING,
          "The lock client of {0} closes with {1}. It releases no lease under which a thread may be"
              + " working. Close leases, permits and elections before their client.",
          store(),
          describe(inUse));
    }
  }

  private static String describe(List<EngineLease> inUse) {
    return inUse.size()
        + (inUse.size() == 1 ? " lease in use: '" : " leases in use, such as '")
        + inUse.get(0).queue().resource().name()
        + "'";
  }

  private Drain startDrain() {
    grantCache.disable();
    groupMembers.drain();
    Drain drain =
        Objects.requireNonNull(
            draining.updateAndGet(
                existing -> existing == null ? new Drain(queues, groupMembers) : existing));
    drain.checkProgramEnd();
    return drain;
  }

  private void finish(Drain drain, Call call) {
    long deadlineNanos = call.deadlineNanos();
    if (!closed.compareAndSet(false, true)) {
      long timeoutNanos = Math.max(0, deadlineNanos - time.nanos());
      Blocking.await(
          terminated, timeoutNanos + CLOSE_TIMEOUT_NANOS + MIN_DISCONNECT_TIMEOUT_NANOS, time);
      return;
    }
    closingTasks.run();
    queues.forEach(queue -> queue.rejectWaitersUnless(spec -> false));
    List<CompletableFuture<?>> pending = new ArrayList<>(latches.close());
    // A lease may have been granted since the last check. No more are granted from here on.
    poll(drain::advanceAndCheckDrained, deadlineNanos);
    long closeDeadlineNanos = time.nanos() + CLOSE_TIMEOUT_NANOS;
    // Outlasting a failover spares the other clients a pause of one TTL, but is too slow for a
    // close() after which the program goes on.
    long failoverNanos = call.closing() && !ShutdownHook.jvmExiting() ? 0 : FAILOVER_WAIT_MAX_NANOS;
    long spareNanos = Math.min(deadlineNanos - time.nanos(), failoverNanos);
    long leaveByNanos = Math.max(closeDeadlineNanos, time.nanos() + spareNanos);
    awaitReleases(drain, closeDeadlineNanos);
    List<EngineLease> inUse = drain.inUse();
    if (inUse.isEmpty() && isAwaited()) {
      awaitFailover(drain::allReleasesConfirmed, leaveByNanos);
    }
    // Close the sessions only if they hold nothing. Closing a session frees all its locks, even a
    // revoked one whose holder has not stopped working yet. That also completes slow releases,
    // which close() promises.
    if (inUse.isEmpty() && (drain.allReleasesConfirmed() || (call.closing() && !holdsGrants()))) {
      sessionManagers.forEach(sessionManager -> pending.add(sessionManager.close()));
      disconnect(pending, closeDeadlineNanos, leaveByNanos);
    } else {
      abandon(inUse, pending);
      disconnect(pending, closeDeadlineNanos, time.nanos());
    }
  }

  private boolean holdsGrants() {
    return sessionManagers.stream()
        .flatMap(each -> each.opened().stream())
        .anyMatch(ClientSession::holdsGrants);
  }

  private void awaitFailover(BooleanSupplier done, long untilNanos) {
    if (!done.getAsBoolean() && untilNanos - time.nanos() > 0) {
      LOGGER.log(
          Level.INFO, "The lock client of {0} waits for a primary to end its session", store());
      poll(done, untilNanos);
    }
  }

  private boolean isAwaited() {
    return PausesGrants.of(components.context().store()).anyMatch(PausesGrants::awaitsClient);
  }

  private void awaitReleases(Drain drain, long closeDeadlineNanos) {
    sendQueuedCalls();
    queues.forEach(LocalQueue::flushMinimumHolds);
    poll(drain::allReleasesConfirmed, closeDeadlineNanos);
  }

  /**
   * Sends all queued calls now. A release that is still queued when the client closes would leave
   * its lock held until the TTL expires.
   */
  private void sendQueuedCalls() {
    sessionManagers.forEach(sessionManager -> sessionManager.flowControl().calls().removeLimit());
  }

  /**
   * Leaves the leases to expire. Adds their loss notifications to {@code pending}, so that they run
   * before the JVM halts.
   */
  private void abandon(List<EngineLease> inUse, List<CompletableFuture<?>> pending) {
    abandonedLeases = Set.copyOf(inUse);
    LOGGER.log(
        Level.WARNING,
        "The lock client of {0} shuts down with {1}; they are left to expire within {2}",
        store(),
        inUse.isEmpty() ? "unconfirmed releases" : describe(inUse),
        DurationText.of(components.sessionTtl()));
    if (components.options().shutdownHook() && ShutdownHook.jvmExiting()) {
      // The logging framework's own hook has usually closed its handlers by now.
      System.err.printf(
          "holdfast: the JVM exits with unreleased leases in %s; they expire within %s%n",
          store(), DurationText.of(components.sessionTtl()));
    }
    sessionManagers.forEach(sessionManager -> pending.add(sessionManager.abandon()));
    inUse.forEach(lease -> Optional.ofNullable(lease.lossCallbacks()).ifPresent(pending::add));
    pending.addAll(components.context().callbacks().flush());
  }

  /**
   * Stays until {@code leaveByNanos} if the store has yet to learn that the sessions have ended.
   */
  private void disconnect(
      List<CompletableFuture<?>> pending, long closeDeadlineNanos, long leaveByNanos) {
    long untilNanos = Math.max(closeDeadlineNanos, time.nanos() + MIN_DISCONNECT_TIMEOUT_NANOS);
    try {
      await("ending leases and sessions", pending, untilNanos);
      if (isAwaited()) {
        awaitFailover(() -> !isAwaited(), leaveByNanos - DISCONNECT_RESERVE_NANOS);
        untilNanos = Math.max(untilNanos, time.nanos() + DISCONNECT_RESERVE_NANOS);
      }
      await(
          "disconnecting",
          List.of(components.context().store().close().toCompletableFuture()),
          untilNanos);
      // The JVM may exit next, and the log is written by a daemon thread.
      Blocking.await(components.context().logs().close(), MIN_DISCONNECT_TIMEOUT_NANOS, time);
      components.close();
      awaitThreads(untilNanos);
    } finally {
      terminated.complete(true);
    }
  }

  /** The wait is short, because a callback or a driver may block for any time. */
  private void awaitThreads(long untilNanos) {
    long nowNanos = time.nanos();
    long waitNanos =
        Math.max(
            MIN_THREADS_TIMEOUT_NANOS, Math.min(MAX_THREADS_TIMEOUT_NANOS, untilNanos - nowNanos));
    components.threads().awaitEnd(nowNanos + waitNanos, time);
  }

  /**
   * Waits for a condition; returns false if the deadline passes or another thread terminates the
   * client first.
   */
  private boolean poll(BooleanSupplier condition, long deadlineNanos) {
    return Blocking.poll(condition, terminated, deadlineNanos, time);
  }

  private String store() {
    return components.context().store().address();
  }

  private void await(String step, List<CompletableFuture<?>> stages, long closeDeadlineNanos) {
    CompletableFuture<?> all = CompletableFuture.allOf(stages.toArray(CompletableFuture[]::new));
    long remaining = closeDeadlineNanos - time.nanos();
    try {
      if (Blocking.await(all, remaining, time)) {
        return;
      }
      LOGGER.log(
          Level.WARNING,
          "Closing the lock client of {0}: {1} timed out; remaining leases expire within " + "{2}",
          store(),
          step,
          DurationText.of(components.sessionTtl()));
    } catch (RuntimeException failure) {
      LOGGER.log(Level.WARNING, "Closing the lock client of " + store() + ": " + step, failure);
    }
  }
}
