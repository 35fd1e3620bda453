package dev.holdfast.engine;

import dev.holdfast.engine.latch.LatchRegistry;
import dev.holdfast.engine.partition.Members;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.ClosingReleases;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.session.AsyncReleases;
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
 * Terminates a client: immediately with {@link #close}, or after its holders have finished with
 * {@link #shutdown}.
 *
 * <pre>
 * OPEN           --shutdown-->                                DRAINING
 * DRAINING       --holders finished, or timeout elapsed-->    CLOSED
 * OPEN, DRAINING --close-->                                   CLOSED
 * CLOSED         --disconnected-->                            TERMINATED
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

  // Not the client's clock: an injected one may not advance, and the JVM must exit regardless.
  private final TimeSource time = new SystemTime();
  private final ClientComponents components;
  private final Collection<LocalQueue> queues;
  private final LatchRegistry latches;
  private final List<SessionManager> sessionManagers;
  private final ClosingTasks closingTasks;
  private final AsyncReleases asyncReleases;
  private final GrantCache grantCache;
  private final Members groupMembers;
  private final AtomicReference<@Nullable Drain> draining = new AtomicReference<>();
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
      AsyncReleases asyncReleases,
      GrantCache grantCache,
      Members groupMembers) {
    this.components = components;
    this.queues = queues;
    this.latches = latches;
    this.sessionManagers = sessionManagers;
    this.closingTasks = closingTasks;
    this.asyncReleases = asyncReleases;
    this.grantCache = grantCache;
    this.groupMembers = groupMembers;
    if (components.options().shutdownHook()) {
      ShutdownHook hook =
          ShutdownHook.install(() -> shutdown(components.options().shutdownTimeout()));
      // The hook is removed only after termination, so that the JVM does not halt in the middle of
      // another thread's close().
      var unused = terminated.thenRun(hook::remove);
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
    if ((components.options().shutdownHook() || draining.get() != null)
        && ShutdownHook.jvmExiting()) {
      startDrain().releaseCurrentThreadLocks();
      shutdown(components.options().shutdownTimeout());
    } else if (closed.compareAndSet(false, true)) {
      closingTasks.run();
      long closeDeadlineNanos = time.nanos() + CLOSE_TIMEOUT_NANOS;
      ClosingReleases releases = new ClosingReleases(queues, components.context().time().nanos());
      List<CompletableFuture<?>> pending = new ArrayList<>(latches.close());
      sendQueuedCalls();
      await("removing minimum holds", releases.flushMinimumHolds(), closeDeadlineNanos);
      await("confirming releases", asyncReleases.allPending(), closeDeadlineNanos);
      // Close the sessions right after sending the releases, to free any lock that was not
      // released.
      List<CompletableFuture<?>> sessions = releases.closeSessions();
      sessionManagers.forEach(sessionManager -> pending.add(sessionManager.close()));
      await("ending sessions", sessions, time.nanos() + CLOSE_TIMEOUT_NANOS);
      pending.addAll(releases.finish());
      disconnect(pending, closeDeadlineNanos, closeDeadlineNanos);
    }
  }

  void shutdown(Duration timeout) {
    long timeoutNanos = Waits.checkedNanos(timeout);
    long deadlineNanos = time.nanos() + timeoutNanos;
    Drain drain = startDrain();
    if (!poll(drain::advanceAndCheckDrained, deadlineNanos - timeoutNanos / 2)) {
      // Half of the timeout has passed. Until now, every thread could acquire locks while a
      // Lease handle was open, because any thread may be working under that handle. Admit only
      // holders from here on, so that no new work starts just before the deadline.
      drain.admitHoldersOnly();
    }
    boolean drainedInTime = poll(drain::advanceAndCheckDrained, deadlineNanos);
    if (!drainedInTime || drain.inUse().isEmpty() || !ShutdownHook.jvmExiting()) {
      finish(drain, deadlineNanos);
      return;
    }
    // The remaining leases will probably never be released, so they must not delay the exit. Keep
    // renewing them while other shutdown hooks run, because those hooks may be waiting for work
    // that the leases protect.
    awaitReleases(drain, time.nanos() + CLOSE_TIMEOUT_NANOS);
    Thread drainThread =
        new Thread(
            () -> {
              poll(() -> drain.advanceAndCheckDrained() && drain.inUse().isEmpty(), deadlineNanos);
              finish(drain, deadlineNanos);
            },
            "holdfast-drain");
    drainThread.setDaemon(true);
    drainThread.start();
  }

  private Drain startDrain() {
    grantCache.disable();
    groupMembers.drain();
    return Objects.requireNonNull(
        draining.updateAndGet(existing -> existing == null ? new Drain(queues) : existing));
  }

  private void finish(Drain drain, long deadlineNanos) {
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
    // Outlasting a failover spares the other clients a pause of one TTL.
    long spareNanos = Math.min(deadlineNanos - time.nanos(), FAILOVER_WAIT_MAX_NANOS);
    long leaveByNanos = Math.max(closeDeadlineNanos, time.nanos() + spareNanos);
    awaitReleases(drain, closeDeadlineNanos);
    List<EngineLease> inUse = drain.inUse();
    if (inUse.isEmpty() && isAwaited()) {
      awaitFailover(drain::allReleasesConfirmed, leaveByNanos);
    }
    // Close the sessions only if they hold nothing. Closing a session frees all its locks, even a
    // revoked one whose holder has not stopped working yet.
    if (inUse.isEmpty() && drain.allReleasesConfirmed()) {
      sessionManagers.forEach(sessionManager -> pending.add(sessionManager.close()));
      disconnect(pending, closeDeadlineNanos, leaveByNanos);
    } else {
      abandon(inUse, pending);
      disconnect(pending, closeDeadlineNanos, time.nanos());
    }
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
        inUse.isEmpty()
            ? "unconfirmed releases"
            : inUse.size()
                + (inUse.size() == 1 ? " lease in use: '" : " leases in use, such as '")
                + inUse.get(0).queue().resource().name()
                + "'",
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
      RecordLinkage.forgetTypes();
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
