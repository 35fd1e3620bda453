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
public final class LatchCommand implements LatchChannel.User {

  /** A round that no latch has: none was learnt yet. */
  private static final long UNKNOWN = -1;

  /**
   * How a command ended.
   *
   * @param done whether this command has done it
   * @param state the latch when the store answered last
   */
  public record Outcome(boolean done, LatchState state) {}

  private final SessionServices client;
  private final ResourceId latch;
  private final LatchOperation operation;
  private final LatchChannel channel;
  // Completed by a thread of the store or the timer; dependents only pass the word on.
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  private long round = UNKNOWN;
  private boolean foundOpen;
  // How often it was sent for this round.
  private int sendings;
  private boolean ended;

  LatchCommand(SessionServices client, ResourceId latch, LatchOperation operation) {
    this.client = client;
    this.latch = latch;
    this.operation = operation;
    this.channel = new LatchChannel(client, latch, this);
  }

  void start() {
    channel.step(channel::advance);
  }

  /** Completes when the store has confirmed, or it can't be done. */
  public CompletableFuture<Outcome> outcome() {
    return outcome;
  }

  /** Completes when nothing is sent any more. */
  CompletableFuture<Boolean> over() {
    return channel.over();
  }

  /** The caller has given up: nothing is sent any more. */
  public void abandon() {
    channel.step(effects -> fail(channel.unreachable(), effects));
  }

  @Override
  public Optional<LatchRequest> next() {
    if (ended) {
      return Optional.empty();
    }
    return Optional.of(
        round == UNKNOWN
            ? new LatchRequest.Look(channel.id(), latch)
            : operation.request(channel.id(), latch, round));
  }

  @Override
  public void onSending() {
    if (round != UNKNOWN) {
      sendings++;
    }
  }

  @Override
  public void onAnswer(LatchAnswer answer, Effects effects) {
    if (answer instanceof LatchAnswer.Applied applied && round == UNKNOWN) {
      learn(applied.state(), effects);
    } else if (answer instanceof LatchAnswer.Applied applied) {
      // Deleting is of interest to its caller only if a round was open.
      boolean done = !(operation instanceof LatchOperation.Delete) || foundOpen;
      complete(done, applied.state(), effects);
    } else if (answer instanceof LatchAnswer.Other other) {
      otherRound(other.state(), effects);
    }
  }

  private void learn(LatchState state, Effects effects) {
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
      sendings = 0;
    }
  }

  private void otherRound(LatchState state, Effects effects) {
    boolean first = sendings == 1;
    boolean lost = state.standingOf(round) == Standing.LOST;
    boolean nothingNewer = state.round() < round;
    if (operation instanceof LatchOperation.CountDown && lost && (nothingNewer || !first)) {
      fail(LatchFailures.lost(latch, client.store()), effects);
    } else if (first && (operation instanceof LatchOperation.SetCount || !nothingNewer)) {
      learn(state, effects);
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
      boolean unknown =
          operation instanceof LatchOperation.CountDown && sendings > (refused ? 1 : 0);
      HoldfastException plain = refused ? failure : client.closedFailure(latch.name());
      fail(unknown ? LatchFailures.unknown(latch, client.store(), plain) : plain, effects);
    }
  }

  private void complete(boolean done, LatchState state, Effects effects) {
    if (!ended) {
      ended = true;
      effects.add(() -> outcome.complete(new Outcome(done, state)));
      channel.end(effects);
    }
  }

  private void fail(HoldfastException failure, Effects effects) {
    if (!ended) {
      ended = true;
      effects.add(() -> outcome.completeExceptionally(failure));
      channel.end(effects);
    }
  }
}
