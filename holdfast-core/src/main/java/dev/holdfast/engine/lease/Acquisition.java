package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.LockKind;
import dev.holdfast.engine.flight.AcquireEvent;
import dev.holdfast.engine.flight.FlightEvents;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.CachedGrant;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.MinimumHold;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of one attempt to acquire a lease: enqueue, time out, report. Subclasses choose
 * how to wait: {@link BlockingAcquisition} parks the caller, {@link PendingAcquisition} sets a
 * timer.
 *
 * <p>If the wait ends before the store's first response, that response is awaited for a response
 * window. An attempt that does not wait starts in the response window. The last command timeout of
 * that window is reserved for the response, so a request that has not been sent by then is dropped.
 * Under sustained overload, every request would otherwise be sent just before its caller times out.
 * While the store switches servers or replaces a connection, a failed request is retried during the
 * response window.
 */
public abstract class Acquisition {

  /**
   * The phases of an attempt, each with its own deadline. WAITING lasts for the caller's wait time.
   * The other two make up the response window: during SENDING the request may still be sent, and
   * during RESPONDING only its response is awaited. PAUSED follows if the store is about to end a
   * pause of its grants, so that a planned failover fails no acquisition.
   */
  private enum Phase {
    WAITING,
    SENDING,
    RESPONDING,
    PAUSED
  }

  final LeaseServices client;
  final ResourceId resource;
  final AcquireSpec spec;
  private final long startNanos;
  private final @Nullable AcquireEvent event = FlightEvents.beginAcquire();
  private final AtomicBoolean reported = new AtomicBoolean();

  // Confined to the parked caller in a blocking acquisition, or otherwise to timer tasks, which run
  // one after another.
  private Phase phase;
  private long deadlineNanos;
  // When the response window began, and how much it has been extended for a slow start.
  private long windowStartNanos;
  private long addedNanos;

  Acquisition(LeaseServices client, ResourceId resource, AcquireSpec spec) {
    this.client = client;
    this.resource = resource;
    this.spec = spec;
    client.context().slowStart().observe();
    this.startNanos = client.nanos();
    this.windowStartNanos = startNanos;
    this.phase = spec.mayWait() ? Phase.WAITING : Phase.SENDING;
    this.deadlineNanos =
        spec.mayWait() ? spec.deadlineNanos() : startNanos + client.retryPolicy().sendWindowNanos();
  }

  abstract Waiter waiter();

  final LocalQueue enqueue() {
    client.checkOpen(resource);
    return client.addWaiter(resource, waiter());
  }

  /** The time until {@link #onDeadline} is due. */
  final long remainingNanos() {
    return deadlineNanos - client.nanos();
  }

  /** Handles the deadline of the current phase: ends the attempt, or starts the next phase. */
  final void onDeadline(LocalQueue queue) {
    if (phase != Phase.WAITING && extendForSlowStart()) {
      return;
    }
    switch (phase) {
      case WAITING -> {
        if (!queue.timeOut(waiter())) {
          phase = Phase.SENDING;
          windowStartNanos = client.nanos();
          deadlineNanos = windowStartNanos + client.retryPolicy().sendWindowNanos();
        }
      }
      case SENDING -> {
        queue.failIfBacklogged(waiter());
        phase = Phase.RESPONDING;
        deadlineNanos += client.retryPolicy().timeoutNanos();
      }
      case RESPONDING -> {
        long pauseNanos = queue.remainingPauseNanos();
        if (pauseNanos > 0) {
          phase = Phase.PAUSED;
          deadlineNanos = client.nanos() + pauseNanos;
        } else {
          queue.failUnanswered(waiter());
        }
      }
      case PAUSED -> queue.failUnanswered(waiter());
    }
  }

  private boolean extendForSlowStart() {
    long nanos = client.context().slowStart().nanosSince(windowStartNanos) - addedNanos;
    addedNanos += nanos;
    deadlineNanos += nanos;
    return nanos > 0;
  }

  /** The lease, once granted. */
  public final EngineLease lease() {
    return waiter().lease();
  }

  /** Releases a granted lease that the application will never see, and reports the outcome. */
  public final CompletableFuture<?> rollBack(AcquireOutcome outcome) {
    EngineLease lease = lease();
    MinimumHold.discard(lease);
    Thread owner = spec.owner();
    CompletableFuture<?> release =
        owner == null
            ? lease.queue().release(lease)
            : lease.queue().unlock(owner, spec.mode()).release();
    // Do not cache the grant: a failed or cancelled acquisition must not block other clients.
    CachedGrant.evict(lease);
    report(outcome);
    return release == null ? CompletableFuture.completedFuture(true) : release;
  }

  /** Reports how the waiter ended. */
  public final void report() {
    report(
        switch (waiter().state()) {
          case GRANTED -> waiter().handedOff() ? AcquireOutcome.LOCAL : AcquireOutcome.STORE;
          case NOT_ACQUIRED -> AcquireOutcome.NOT_ACQUIRED;
          case WITHDRAWN -> AcquireOutcome.CANCELLED;
          case FAILED, WAITING -> AcquireOutcome.FAILED;
        });
  }

  /** Notifies listeners and the flight recorder. Only the first report counts. */
  public final void report(AcquireOutcome outcome) {
    if (reported.compareAndSet(false, true)) {
      if (outcome == AcquireOutcome.STORE || outcome == AcquireOutcome.NOT_ACQUIRED) {
        client.context().slowStart().end();
      }
      LockKind kind = resource.kind().shown();
      String name = resource.name();
      FlightEvents.endAcquire(event, kind, name, outcome);
      Duration waited = Duration.ofNanos(client.nanos() - startNanos);
      client
          .context()
          .callbacks()
          .notifyListeners(listener -> listener.onAcquire(kind, name, outcome, waited));
    }
  }
}
