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
 * Applies one operation to a latch, at most once. It first reads the current round, and then sends
 * the operation for that round.
 *
 * <pre>
 * reading --nothing to do-->                     done
 * reading --round read-->                        sending
 * sending --applied-->                           done
 * sending --round mismatch, on first attempt-->  sending (for the new round), or done
 * sending --round mismatch, on a retry-->        done
 * </pre>
 *
 * <p>If the first attempt finds a different round, the operation was not applied. If a retry finds
 * a different round, an earlier attempt may have been applied before the round ended, so the
 * operation must not be repeated on the next round. Each command reads the round itself, which
 * ensures that the round had not ended before the command began.
 *
 * <p>Guarded by its driver's mutex.
 */
public final class LatchCommand implements LatchRequestDriver.Handler {

  /**
   * The value of {@code round} until it has been read. A round is one countdown from the initial
   * count to zero.
   */
  private static final long UNKNOWN_ROUND = -1;

  /**
   * The result of a command.
   *
   * @param changed whether this command changed the latch
   * @param state the latch's state in the last response
   */
  public record Outcome(boolean changed, LatchState state) {}

  private final SessionServices client;
  private final ResourceId latch;
  private final LatchOperation operation;
  private final LatchRequestDriver driver;
  // Completed on a store or timer thread. Dependent actions must only forward the result.
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  private long round = UNKNOWN_ROUND;
  private boolean roundWasOpen;
  // How often the operation was sent for this round.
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

  /** Completes when the store has confirmed the operation, or it has failed permanently. */
  public CompletableFuture<Outcome> outcome() {
    return outcome;
  }

  /** Completes when no further calls will be sent. */
  CompletableFuture<Boolean> done() {
    return driver.done();
  }

  /** Fails the command and stops its retries, because the caller has stopped waiting. */
  public void abandon() {
    driver.transition(effects -> fail(driver.unavailableFailure(), effects));
  }

  @Override
  public Optional<LatchRequest> nextRequest() {
    if (ended) {
      return Optional.empty();
    }
    return Optional.of(
        round == UNKNOWN_ROUND ? readRequest() : operation.request(driver.id(), latch, round));
  }

  private LatchRequest readRequest() {
    return new LatchRequest.Look(driver.id(), latch);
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
      // A deletion reports true only if a round was open.
      boolean changed = !(operation instanceof LatchOperation.Delete) || roundWasOpen;
      complete(changed, applied.state(), effects);
    } else if (answer instanceof LatchAnswer.Other mismatch) {
      onRoundMismatch(mismatch.state(), effects);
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
      roundWasOpen = open;
      attempts = 0;
    }
  }

  private void onRoundMismatch(LatchState state, Effects effects) {
    boolean firstAttempt = attempts == 1;
    boolean lost = state.standingOf(round) == Standing.LOST;
    boolean storeRoundIsOlder = state.round() < round;
    if (operation instanceof LatchOperation.CountDown
        && lost
        && (storeRoundIsOlder || !firstAttempt)) {
      // The round was deleted or lost, so the countdown cannot be confirmed.
      fail(LatchFailures.lost(latch, client.store()), effects);
    } else if (firstAttempt
        && (operation instanceof LatchOperation.SetCount || !storeRoundIsOlder)) {
      // Nothing was applied, so start over with the round in this response.
      onRoundRead(state, effects);
    } else {
      complete(operation instanceof LatchOperation.Delete && roundWasOpen, state, effects);
    }
  }

  @Override
  public void onFailure(HoldfastException failure, Effects effects) {
    boolean closed = client.closed() || failure instanceof ClientClosedException;
    boolean refused = failure instanceof StoreRefusedException;
    if (closed || refused) {
      // A refused attempt changed nothing, but an attempt that got no response may have been
      // applied.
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
