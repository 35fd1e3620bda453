package dev.holdfast.engine.admin;

import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.request.RetryingQuery;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.LimitedLog;
import dev.holdfast.engine.session.RetryPolicy.Limit;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.Token;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Revokes a lease: repeats the revocation until the holder releases or the wait ends. A forced
 * revocation releases on the holder's behalf.
 *
 * <p>The store records a revocation until the holder's client acknowledges it. If a retry finds the
 * lock still held and no revocation pending, that client acknowledged without releasing: it had
 * already handed the lock off to another of its threads. This must happen twice before a handoff is
 * reported, because it can also happen once while a holder switches sessions.
 *
 * <p>Mutable fields are confined to the one call in flight.
 */
final class RevokeOperation {

  private static final Logger LOGGER = System.getLogger(RevokeOperation.class.getName());
  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);
  // The first revocation, plus two retries that found no revocation pending.
  private static final int TIMES_RECORDED_AFTER_HANDOFF = 3;

  private final SessionServices client;
  private final EngineContext context;
  private final ResourceId resource;
  private final long token;
  private final RevokeMode mode;
  private final long deadlineNanos;
  private final CompletableFuture<RevokeOutcome> result = new CompletableFuture<>();
  private long pauseNanos = PAUSE_NANOS_MIN;
  private int timesRecorded;

  RevokeOperation(
      SessionServices client, ResourceId resource, long token, RevokeMode mode, long waitNanos) {
    this.client = client;
    this.context = client.context();
    this.resource = resource;
    this.token = token;
    this.mode = mode;
    this.deadlineNanos = context.time().nanos() + waitNanos;
  }

  /**
   * Starts the revocation. The result completes on a store or timer thread; cancelling it stops the
   * retries.
   */
  CompletableFuture<RevokeOutcome> start() {
    send();
    return result;
  }

  private void send() {
    if (result.isDone()) {
      return;
    }
    OptionalLong leaseToken =
        mode == RevokeMode.LEASE ? OptionalLong.of(token) : OptionalLong.empty();
    Supplier<CompletionStage<RevokeAnswer>> call =
        () ->
            context
                .store()
                .revoke(resource, Token.sequence(token), leaseToken, mode == RevokeMode.FORCE);
    if (timesRecorded > 0) {
      // It is retried for as long as the caller waits.
      call.get().whenComplete(this::onAnswer);
      return;
    }
    CompletableFuture<RevokeAnswer> first =
        RetryingQuery.run(client, Limit.ONLY_ON_NEW_CONNECTION, call);
    var _ = first.whenComplete(this::onAnswer);
    var unusedStop = result.whenComplete((outcome, failure) -> first.cancel(false));
  }

  private void onAnswer(@Nullable RevokeAnswer answer, @Nullable Throwable failure) {
    switch (answer) {
      case null -> onFailure(failure);
      // Only a minimum hold time was keeping the lock held, and the store has removed it.
      case RevokeAnswer.HoldEnded _ -> result.complete(RevokeOutcome.RELEASED);
      case RevokeAnswer.Noted recorded -> onRecorded(recorded);
      case RevokeAnswer.NotHeld _ ->
          result.complete(timesRecorded == 0 ? RevokeOutcome.NOT_HELD : RevokeOutcome.RELEASED);
    }
  }

  /**
   * Retries if the store has already recorded the revocation, because the notified holder may still
   * release while this client is disconnected.
   */
  private void onFailure(@Nullable Throwable failure) {
    if (timesRecorded == 0) {
      result.completeExceptionally(
          failure == null ? new IllegalStateException("The store returned null") : failure);
    } else {
      retry();
    }
  }

  private void onRecorded(RevokeAnswer.Noted recorded) {
    if (timesRecorded == 0) {
      log();
    }
    boolean wasAlreadyPending = recorded.before();
    if (!wasAlreadyPending || timesRecorded == 0) {
      timesRecorded++;
    }
    if (mode == RevokeMode.FORCE) {
      release(recorded.holder());
    } else if (timesRecorded >= TIMES_RECORDED_AFTER_HANDOFF) {
      result.complete(RevokeOutcome.HANDED_ON);
    } else {
      retry();
    }
  }

  private void log() {
    LOGGER.log(
        Level.WARNING,
        "{0}'' in {1}: the lease with token {2} is being revoked{3}",
        LimitedLog.oneLine(Failures.messagePrefix(resource)),
        context.store().address(),
        Long.toString(token),
        mode == RevokeMode.FORCE ? " by force; its holder may not notice immediately" : "");
  }

  private void retry() {
    long remainingNanos = deadlineNanos - context.time().nanos();
    if (remainingNanos <= 0) {
      result.complete(RevokeOutcome.PENDING);
      return;
    }
    var _ = context.scheduler().schedule(this::send, Math.min(pauseNanos, remainingNanos));
    pauseNanos = Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
  }

  /**
   * Releases the holder's request through this client's session. Any session may release a request
   * by its ID, and no other holder is affected.
   */
  private void release(RequestId holder) {
    var _ =
        client
            .session(resource)
            .thenCompose(session -> session.store().release(resource, holder))
            .whenComplete((answer, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else if (answer.outcome() == ReleaseAnswer.Outcome.GONE) {
                result.completeExceptionally(ownSessionEnded());
              } else {
                result.complete(RevokeOutcome.RELEASED);
              }
            });
  }

  private StoreUnavailableException ownSessionEnded() {
    return new StoreUnavailableException(
        "This client's session ended before the lease was revoked. Try again.",
        resource.name(),
        client.store(),
        null);
  }
}
