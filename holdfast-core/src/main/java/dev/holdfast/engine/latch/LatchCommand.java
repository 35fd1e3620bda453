package dev.holdfast.engine.latch;

import dev.holdfast.ClientClosedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.LatchState.Standing;
import dev.holdfast.spi.ResourceId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Does one thing to a latch, once.
 *
 * <pre>
 *   LOOKING --nothing to do--> DONE
 *      |------round learnt---> SENT --applied--> DONE
 *      ^                        |---another round, to the first sending--> (as after a look) SENT
 *      |                        '---another round, to a later sending--> DONE
 * </pre>
 *
 * <p>The first sending for a round has not been carried out if the store answers that another round
 * is the last one. Of a later sending this is not known: an earlier one may have been carried out
 * before the round ended. Either way the round is over and the deed with it; it must not be done
 * again to the next one. That the round was learnt in this very command, not long ago, makes sure
 * that it had not ended before the command began: see the decision about rounds.
 *
 * <p>Guarded by its channel's mutex.
 */
public final class LatchCommand implements LatchRequestDriver.Handler {

  /** A round that no latch has: none was learnt yet. */
  private static final long UNKNOWN_ROUND = -1;

  /**
   * How a command ended.
   *
   * @param changed whether this command has done it
   * @param state the latch when the store answered last
   */
  public record Outcome(boolean changed, LatchState state) {}

  private final SessionServices client;
  private final ResourceId latch;
  private final LatchOperation operation;
  private final LatchRequestDriver driver;
  // Completed by a thread of the store or the timer; dependents only pass the word on.
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  private long round = UNKNOWN_ROUND;
  private boolean foundOpen;
  // How often it was sent for this round.
  private int attempts;
  private boolean ended;

  LatchCommand(SessionServices client, ResourceId latch, LatchOperation operation) {
    this.client = client;
    this.latch = latch;
    this.operation = operation;
    this.driver = new LatchRequestDriver(client, latch, this);
  }

  void start() {
    driver.transition(driver::advance);
  }

  /** Completes when the store has confirmed, or it can't be done. */
  public CompletableFuture<Outcome> outcome() {
    return outcome;
  }

  /** Completes when nothing is sent any more. */
  CompletableFuture<Boolean> done() {
    return driver.done();
  }

  /** The caller has given up: nothing is sent any more. */
  public void abandon() {
    driver.transition(effects -> fail(driver.unavailableFailure(), effects));
  }

  @Override
  public Optional<LatchRequest> nextRequest() {
    if (ended) {
      return Optional.empty();
    }
    return Optional.of(
        round == UNKNOWN_ROUND
            ? new LatchRequest.Look(driver.id(), latch)
            : operation.request(driver.id(), latch, round));
  }

  @Override
  public void onSending() {
    if (round != UNKNOWN_ROUND) {
      attempts++;
    }
  }

  @Override
  public void onAnswer(LatchAnswer answer, Effects effects) {
    if (answer instanceof LatchAnswer.Applied applied && round == UNKNOWN_ROUND) {
      onRoundRead(applied.state(), effects);
    } else if (answer instanceof LatchAnswer.Applied applied) {
      // Deleting is of interest to its caller only if a round was open.
      boolean changed = !(operation instanceof LatchOperation.Delete) || foundOpen;
      complete(changed, applied.state(), effects);
    } else if (answer instanceof LatchAnswer.Other other) {
      onOtherRound(other.state(), effects);
    }
  }

  private void onRoundRead(LatchState state, Effects effects) {
    boolean open = state.count() > 0;
    boolean nothingToDo =
        (operation instanceof LatchOperation.SetCount && open)
            || (operation instanceof LatchOperation.CountDown && !open)
            || (operation instanceof LatchOperation.Delete && state.round() == 0);
    if (nothingToDo) {
      complete(false, state, effects);
    } else {
      round = state.round();
      foundOpen = open;
      attempts = 0;
    }
  }

  private void onOtherRound(LatchState state, Effects effects) {
    boolean firstAttempt = attempts == 1;
    boolean lost = state.standingOf(round) == Standing.LOST;
    boolean nothingNewer = state.round() < round;
    if (operation instanceof LatchOperation.CountDown && lost && (nothingNewer || !firstAttempt)) {
      fail(LatchFailures.lost(latch, client.store()), effects);
    } else if (firstAttempt && (operation instanceof LatchOperation.SetCount || !nothingNewer)) {
      onRoundRead(state, effects);
    } else {
      complete(operation instanceof LatchOperation.Delete && foundOpen, state, effects);
    }
  }

  @Override
  public void onFailure(HoldfastException failure, Effects effects) {
    boolean closed = client.closed() || failure instanceof ClientClosedException;
    boolean refused = failure instanceof StoreRefusedException;
    if (closed || refused) {
      // A refused sending has changed nothing, one without an answer perhaps.
      boolean outcomeUnknown =
          operation instanceof LatchOperation.CountDown && attempts > (refused ? 1 : 0);
      HoldfastException cause = refused ? failure : client.closedFailure(latch.name());
      fail(
          outcomeUnknown ? LatchFailures.countDownUnknown(latch, client.store(), cause) : cause,
          effects);
    }
  }

  private void complete(boolean changed, LatchState state, Effects effects) {
    if (!ended) {
      ended = true;
      effects.add(() -> outcome.complete(new Outcome(changed, state)));
      driver.end(effects);
    }
  }

  private void fail(HoldfastException failure, Effects effects) {
    if (!ended) {
      ended = true;
      effects.add(() -> outcome.completeExceptionally(failure));
      driver.end(effects);
    }
  }
}
