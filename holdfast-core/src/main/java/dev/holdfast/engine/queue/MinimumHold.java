package dev.holdfast.engine.queue;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The minimum hold time of one request: how long the lock stays held even if it is released
 * earlier. It is provisional until the acquisition succeeds and {@linkplain #commit commits} it. If
 * the request is released before that, the minimum is removed from the store first. If the store
 * cannot enforce it, the client delays the release instead.
 *
 * <p>Guarded by the queue's mutex. Calls to the store are chained, so they cannot overtake each
 * other.
 */
public final class MinimumHold {

  private final LocalQueue queue;
  private final StoreRequest request;
  private CompletableFuture<?> lastCall = CompletableFuture.completedFuture(true);

  // When each lease's minimum hold ends. If readers share the grant, the latest end applies.
  private final Map<EngineLease, Long> endNanos = new HashMap<>(2);

  private boolean committed;
  private boolean discarded;
  // The earliest time at which the release may be sent. In the future only if the store cannot
  // enforce the minimum.
  private long earliestReleaseNanos;
  private @Nullable Timer delayedRelease;

  MinimumHold(LocalQueue queue, StoreRequest request) {
    this.queue = queue;
    this.request = request;
    this.earliestReleaseNanos = queue.context().time().nanos();
  }

  /** Sets or replaces the minimum hold time of a lease. Acquires the queue's mutex. */
  public static CompletableFuture<HoldAnswer> set(EngineLease lease, Duration minimumHoldTime) {
    return lease
        .queue()
        .transitionAndGet(effects -> {
          if (!lease.isOpen()) {
            return CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING);
          }
          lease.disableHandoff();
          // Threads that expected a local handoff must now queue in the store.
          lease.request().modeState().serveWaiters(effects);
          return lease
              .request()
              .releaseState()
              .minimumHold()
              .replace(lease, minimumHoldTime, effects);
        });
  }

  /**
   * Makes the minimum hold time final, so that it stays in force after the release; returns false
   * if the lease has ended. Acquires the queue's mutex.
   */
  public static boolean commit(EngineLease lease) {
    return lease
        .queue()
        .transitionAndGet(effects -> {
          if (lease.isOpen()) {
            lease.request().releaseState().minimumHold().committed = true;
          }
          return lease.isOpen();
        });
  }

  /**
   * Marks the minimum hold time for removal when the lease is released. Acquires the queue's mutex.
   */
  public static void discard(EngineLease lease) {
    lease.queue().transition(effects -> lease.request().releaseState().discardMinimumHoldOf(lease));
  }

  void discard() {
    discarded = true;
  }

  /** Whether the lease's minimum hold time has yet to end. Acquires the queue's mutex. */
  public static boolean remains(EngineLease lease) {
    return lease
        .queue()
        .transitionAndGet(effects -> {
          ReleaseState state = lease.request().releaseState();
          return state.hasMinimumHold()
              && state.minimumHold().longestRemainingNanos(lease.queue().client().nanos()) > 0;
        });
  }

  boolean isSetBy(EngineLease lease) {
    return endNanos.containsKey(lease);
  }

  boolean isCommitted() {
    return committed && !discarded;
  }

  private CompletableFuture<HoldAnswer> replace(
      EngineLease lease, Duration minimumHoldTime, Effects effects) {
    long nowNanos = queue.client().nanos();
    endNanos.put(lease, nowNanos + minimumHoldTime.toNanos());
    return send(Duration.ofNanos(longestRemainingNanos(nowNanos)), effects);
  }

  /** Stores the rest of the minimum again, after the store has lost it. Not retried. */
  void repeat(Effects effects) {
    long remainingNanos = longestRemainingNanos(queue.client().nanos());
    if (remainingNanos > 0 && !discarded) {
      var _ = send(Duration.ofNanos(remainingNanos), effects);
    }
  }

  private long longestRemainingNanos(long nowNanos) {
    return endNanos.values().stream().mapToLong(end -> end - nowNanos).max().orElse(0);
  }

  private CompletableFuture<HoldAnswer> send(Duration minimumHoldTime, Effects effects) {
    CompletableFuture<Boolean> mutexReleased = new CompletableFuture<>();
    effects.add(() -> mutexReleased.complete(true));
    CompletableFuture<HoldAnswer> call =
        CompletableFuture.allOf(lastCall, mutexReleased)
            .thenCompose(
                ready -> request.submit(Priority.LEASE, () -> sendHoldAtLeast(minimumHoldTime)))
            .thenApply(answer -> onAnswer(answer, minimumHoldTime));
    lastCall = call.handle((answer, failure) -> true);
    return call;
  }

  private CompletionStage<HoldAnswer> sendHoldAtLeast(Duration minimumHoldTime) {
    return request.session().store().holdAtLeast(request.resource(), request.id(), minimumHoldTime);
  }

  private HoldAnswer onAnswer(HoldAnswer answer, Duration minimumHoldTime) {
    long delayNanos = answer == HoldAnswer.UNSUPPORTED ? minimumHoldTime.toNanos() : 0;
    queue.transition(effects -> earliestReleaseNanos = queue.context().time().nanos() + delayNanos);
    return answer;
  }

  /** Completes when the release may be sent; fails if it has to be retried. */
  CompletableFuture<?> beforeRelease(Effects effects) {
    if (isCommitted()) {
      return lastCall;
    }
    // Ignore a refusal to remove the minimum: it would recur on every retry and block the release
    // forever.
    return send(Duration.ZERO, effects)
        .exceptionallyCompose(failure ->
            Futures.cause(failure) instanceof StoreRefusedException
                ? CompletableFuture.completedFuture(HoldAnswer.UNSUPPORTED)
                : CompletableFuture.failedFuture(failure));
  }

  /**
   * Schedules a delayed release if the client has to enforce the minimum hold time, and returns
   * whether it did.
   */
  boolean delayRelease() {
    long leftNanos = earliestReleaseNanos - queue.context().time().nanos();
    if (!isCommitted() || leftNanos <= 0 || queue.client().closed()) {
      return false;
    }
    delayedRelease =
        queue.context().scheduler().schedule(() -> queue.transition(request::withdraw), leftNanos);
    return true;
  }

  /** Sends a delayed release now, if there is one. */
  void endDelay(Effects effects) {
    if (delayedRelease != null) {
      delayedRelease.cancel();
      request.withdraw(effects);
    }
  }
}
