package dev.holdfast.engine.semaphore;

import dev.holdfast.HoldfastException;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.RetryPolicy;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes a semaphore's permits, blocking the caller. Retries reuse the request id, so a change is
 * applied at most once.
 */
final class PermitsUpdater {

  private final SessionServices client;
  private final ResourceId resource;

  PermitsUpdater(SessionServices client, ResourceId resource) {
    this.client = client;
    this.resource = resource;
  }

  /** Sets or deletes the permits; returns false if nothing was changed. */
  boolean change(Action action, int permits) {
    return sendWithRetries(new PermitsChange(client.nextRequestId(), resource, action, permits))
            .outcome()
        == Outcome.CHANGED;
  }

  /** Adds permits, and returns the new total. */
  int add(int permits) {
    PermitsAnswer answer =
        sendWithRetries(new PermitsChange(client.nextRequestId(), resource, Action.ADD, permits));
    return switch (answer.outcome()) {
      case CHANGED -> answer.permits();
      case OUT_OF_RANGE ->
          throw new IllegalArgumentException(
              Failures.messagePrefix(resource)
                  + "' has "
                  + answer.permits()
                  + " permits; "
                  + permits
                  + " more would make it negative or greater than "
                  + Integer.MAX_VALUE
                  + ". Nothing was changed.");
      default -> throw notSetFailure();
    };
  }

  PermitsNotSetException notSetFailure() {
    return new PermitsNotSetException(
        Failures.messagePrefix(resource) + "': Its permits are not set. Call trySetPermits first.",
        resource.name(),
        client.store(),
        null);
  }

  private PermitsAnswer sendWithRetries(PermitsChange first) {
    client.checkOpen(resource);
    TimeSource time = client.context().time();
    long beginNanos = time.nanos();
    long deadlineNanos = beginNanos + client.retryPolicy().responseWindowNanos();
    PermitsChange change = first;
    StoreUnavailableException failure = null;
    for (long remainingNanos = client.retryPolicy().responseWindowNanos();
        remainingNanos > 0;
        remainingNanos = deadlineNanos - time.nanos()) {
      try {
        PermitsAnswer answer = sendOnce(change, remainingNanos);
        if (answer != null && answer.outcome() == Outcome.UNKNOWN) {
          // The store cannot tell whether an earlier attempt was applied.
          break;
        } else if (answer != null && answer.outcome() != Outcome.GONE) {
          return answer;
        }
      } catch (StoreUnavailableException unavailable) {
        failure = unavailable;
        pause();
        // The retry carries the age of the change, so that the store can check whether its
        // deduplication history reaches back far enough. Add one command timeout, because the
        // failed call may still take effect for that long.
        change =
            first.again(
                client.context().store().commandTimeout().plusNanos(time.nanos() - beginNanos));
      } catch (RuntimeException refused) {
        throw Failures.forCaller(Failures.of(refused, client.store()), resource);
      }
    }
    throw unknownOutcomeFailure(failure);
  }

  /** Sends one attempt; returns null if there is no response in time. */
  private @Nullable PermitsAnswer sendOnce(PermitsChange change, long waitNanos) {
    CompletableFuture<PermitsAnswer> response =
        client
            .session(resource)
            .thenCompose(session ->
                session
                    .store()
                    .changePermits(change)
                    .whenComplete((answer, failure) -> loseSessionIfGone(session, answer)));
    return Blocking.await(response, waitNanos, client.context().time())
        ? Futures.resultOf(response)
        : null;
  }

  private static void loseSessionIfGone(ClientSession session, @Nullable PermitsAnswer answer) {
    if (answer != null && answer.outcome() == Outcome.GONE) {
      session.onGone();
    }
  }

  private void pause() {
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    var _ =
        client
            .context()
            .scheduler()
            .schedule(() -> elapsed.complete(true), RetryPolicy.DELAY_NANOS);
    Blocking.await(elapsed, RetryPolicy.DELAY_NANOS, client.context().time());
  }

  private StoreUnavailableException unknownOutcomeFailure(@Nullable HoldfastException cause) {
    String detail = cause == null ? "the request timed out" : cause.getMessage();
    return new StoreUnavailableException(
        Failures.messagePrefix(resource)
            + "': whether the store "
            + client.store()
            + " has changed its permits is unknown: "
            + detail
            + ". Call inspect() once the store is reachable.",
        resource.name(),
        client.store(),
        cause);
  }
}
