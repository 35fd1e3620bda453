package dev.holdfast.engine.latch;

import dev.holdfast.ClientClosedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.LatchState.Standing;
import dev.holdfast.spi.ResourceId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * All local waiters of one latch. They share one subscription in the store, which reports the end
 * of the current round (one countdown from the initial count to zero). The store is also queried
 * when a waiter arrives, after a reconnect, and periodically. The last waiter to leave cancels the
 * subscription and retires this object, which then accepts no more waiters. Guarded by the mutex of
 * its {@link LatchRequestDriver}.
 */
final class LatchWatch implements LatchRequestDriver.Handler {

  private final SessionServices client;
  private final ResourceId latch;
  private final Consumer<LatchWatch> onRetired;
  private final LatchRequestDriver driver;
  private final Set<LatchAwaiter> waiters = new LinkedHashSet<>();

  // New waiters. Each stays here until the store responds to a request that was sent after its
  // arrival.
  private final Set<LatchAwaiter> waitersWithoutResponse = new LinkedHashSet<>();
  // The open round according to the last response; 0 for none. All waiters except the new ones
  // await this round.
  private long openRound;
  private boolean retired;
  private boolean requestNeeded;
  private int requestsSent;
  // The round whose end the store will report; 0 for none.
  private long subscribedRound;
  // The last round reported as ended. An older response may still show it as open.
  private long lastEndedRound;
  private LatchEnd lastRoundEnd = LatchEnd.COUNTED_DOWN;

  LatchWatch(SessionServices client, ResourceId latch, Consumer<LatchWatch> onRetired) {
    this.client = client;
    this.latch = latch;
    this.onRetired = onRetired;
    this.driver = new LatchRequestDriver(client, latch, this);
  }

  ResourceId latch() {
    return latch;
  }

  /** Completes when the store has no subscription left. */
  CompletableFuture<Boolean> done() {
    return driver.done();
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Adds a waiter; returns false if this watch is retired and the caller must use a new one. */
  boolean addWaiter(LatchAwaiter awaiter) {
    return driver.transitionAndGet(effects -> {
      if (retired) {
        return false;
      }
      awaiter.onArrival(requestsSent);
      waiters.add(awaiter);
      waitersWithoutResponse.add(awaiter);
      requestNeeded = true;
      driver.advance(effects);
      return true;
    });
  }

  /**
   * Handles the end of a waiter's wait time.
   *
   * @return whether the waiter has ended; otherwise its first response will end it
   */
  boolean timeOut(LatchAwaiter awaiter) {
    return driver.transitionAndGet(effects -> {
      if (!waiters.contains(awaiter)) {
        return true;
      }
      if (!awaiter.hasResponse() && (!driver.failing() || driver.awaitRepetition())) {
        awaiter.markTimedOut();
        return false;
      }
      if (driver.failing()) {
        fail(awaiter, driver.unavailableFailure(), effects);
      } else {
        end(awaiter, false, effects);
      }
      return true;
    });
  }

  /** Fails a timed-out waiter that still has no response when its response window ends. */
  void failUnanswered(LatchAwaiter awaiter) {
    driver.transition(effects -> {
      if (waiters.contains(awaiter)) {
        fail(awaiter, driver.unavailableFailure(), effects);
      }
    });
  }

  /** Fails a timed-out waiter whose call has not been sent yet. */
  void failIfBacklogged(LatchAwaiter awaiter) {
    driver.transition(effects -> {
      if (waiters.contains(awaiter) && driver.backlogged()) {
        fail(awaiter, driver.unavailableFailure(), effects);
      }
    });
  }

  /** Removes a waiter whose caller has cancelled. */
  void withdraw(LatchAwaiter awaiter) {
    driver.transition(effects -> {
      if (remove(awaiter)) {
        retireIfEmpty(effects);
      }
    });
  }

  /** Fails all waiters, because the client is closing. */
  void close() {
    driver.transition(
        effects -> failAll(waiter -> true, client.closedFailure(latch.name()), effects));
  }

  private void end(LatchAwaiter awaiter, boolean roundEnded, Effects effects) {
    remove(awaiter);
    awaiter.end(roundEnded, effects);
    retireIfEmpty(effects);
  }

  private void fail(LatchAwaiter awaiter, HoldfastException failure, Effects effects) {
    remove(awaiter);
    awaiter.fail(failure, effects);
    retireIfEmpty(effects);
  }

  private boolean remove(LatchAwaiter awaiter) {
    boolean present = waiters.remove(awaiter);
    if (present) {
      waitersWithoutResponse.remove(awaiter);
      client.backlog().remove();
    }
    return present;
  }

  private void failAll(Predicate<LatchAwaiter> filter, HoldfastException failure, Effects effects) {
    for (LatchAwaiter awaiter : List.copyOf(waiters)) {
      if (filter.test(awaiter)) {
        fail(awaiter, failure, effects);
      }
    }
    retireIfEmpty(effects);
  }

  private void retireIfEmpty(Effects effects) {
    if (waiters.isEmpty() && !retired) {
      retired = true;
      effects.add(() -> onRetired.accept(this));
      driver.end(effects);
    }
  }

  // ---- driver callbacks -----------------------------------------------------------------------

  @Override
  public Optional<LatchRequest> nextRequest() {
    return requestNeeded && !retired
        ? Optional.of(new LatchRequest.Await(driver.id(), latch))
        : Optional.empty();
  }

  @Override
  public void onSending() {
    requestNeeded = false;
    requestsSent++;
  }

  @Override
  public void onAnswer(LatchAnswer answer, Effects effects) {
    if (!(answer instanceof LatchAnswer.Applied applied)) {
      throw new IllegalStateException("Unexpected response to a latch await: " + answer);
    }
    LatchState state = applied.state();
    subscribedRound = state.count() > 0 && state.round() != lastEndedRound ? state.round() : 0;
    if (subscribedRound == 0) {
      driver.clearSubscription();
    }
    // Every new waiter causes a request, and so a response. If the round is unchanged, check only
    // the new waiters, to avoid quadratic cost.
    boolean sameRound = subscribedRound != 0 && subscribedRound == openRound;
    openRound = subscribedRound;
    for (LatchAwaiter awaiter : List.copyOf(sameRound ? waitersWithoutResponse : waiters)) {
      if (awaiter.acceptResponse(requestsSent)) {
        waitersWithoutResponse.remove(awaiter);
        endWaitIfDecided(awaiter, state, effects);
      }
    }
    if (!waiters.isEmpty() && !requestNeeded) {
      driver.schedulePoll();
    }
  }

  private void endWaitIfDecided(LatchAwaiter awaiter, LatchState state, Effects effects) {
    if (awaiter.round() == 0) {
      if (state.count() == 0) {
        end(awaiter, true, effects);
        return;
      }
      awaiter.setRound(state.round());
    }
    Standing roundStatus =
        awaiter.round() == lastEndedRound
            ? roundStatusAfter(lastRoundEnd)
            : state.standingOf(awaiter.round());
    if (roundStatus != Standing.OPEN) {
      end(awaiter, roundStatus, effects);
    } else if (awaiter.timedOut()) {
      end(awaiter, false, effects);
    }
  }

  private static Standing roundStatusAfter(LatchEnd end) {
    return end == LatchEnd.COUNTED_DOWN ? Standing.ENDED : Standing.LOST;
  }

  private void end(LatchAwaiter awaiter, Standing roundStatus, Effects effects) {
    if (roundStatus == Standing.ENDED) {
      end(awaiter, true, effects);
    } else {
      fail(awaiter, LatchFailures.lost(latch, client.store()), effects);
    }
  }

  @Override
  public void onLatchEnded(long round, LatchEnd end, Effects effects) {
    lastEndedRound = round;
    lastRoundEnd = end;
    if (subscribedRound == round) {
      subscribedRound = 0;
      driver.clearSubscription();
    }
    for (LatchAwaiter awaiter : List.copyOf(waiters)) {
      if (awaiter.round() == round) {
        end(awaiter, roundStatusAfter(end), effects);
      }
    }
    // Remaining waiters await another round, for which the store may have no subscription.
    requestNeeded = !waiters.isEmpty();
  }

  @Override
  public void onFailure(HoldfastException failure, Effects effects) {
    requestNeeded = true;
    long nowNanos = client.nanos();
    if (client.closed() || failure instanceof ClientClosedException) {
      failAll(awaiter -> true, client.closedFailure(latch.name()), effects);
    } else if (failure instanceof StoreRefusedException) {
      failAll(awaiter -> true, failure, effects);
    } else {
      boolean outageLimitExceeded = driver.outage().limitExceeded(nowNanos);
      boolean repeats = driver.awaitRepetition();
      failAll(
          waiter -> (waiter.timedOut() && !repeats) || (waiter.untimed() && outageLimitExceeded),
          driver.unavailableFailure(),
          effects);
    }
  }

  @Override
  public void onStillDisconnected(Effects effects) {
    if (driver.outage().limitExceeded(client.nanos())) {
      failAll(LatchAwaiter::untimed, driver.unavailableFailure(), effects);
    }
  }

  @Override
  public void onConnectionRefused(Effects effects) {
    if (driver.failing()) {
      failAll(LatchAwaiter::timedOut, driver.unavailableFailure(), effects);
    }
  }

  @Override
  public void onRefreshNeeded() {
    requestNeeded = true;
  }

  @Override
  public void onSessionLost() {
    requestNeeded = true;
    subscribedRound = 0;
  }
}
