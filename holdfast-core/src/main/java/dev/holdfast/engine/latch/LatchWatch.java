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
 * All local waiters of one latch, which share one subscription. The store is queried when a waiter
 * arrives, after a reconnect, and periodically. The last waiter to leave cancels the subscription
 * and retires this object. Guarded by its channel's mutex.
 */
final class LatchWatch implements LatchChannel.User {

  private final SessionServices client;
  private final ResourceId latch;
  private final Consumer<LatchWatch> onRetired;
  private final LatchChannel channel;
  private final Set<LatchAwaiter> awaiting = new LinkedHashSet<>();

  // Those that no response has applied to yet.
  private final Set<LatchAwaiter> unanswered = new LinkedHashSet<>();
  // The round that was open in the last response, which all others await; 0 for none.
  private long openRound;
  private boolean retired;
  private boolean toAsk;
  private int asked;
  // The round whose end the store is going to tell; 0 for none.
  private long expected;
  // The last round of whose end the store has told, which an answer sent before may not know yet.
  private long told;
  private LatchEnd toldEnd = LatchEnd.COUNTED_DOWN;

  LatchWatch(SessionServices client, ResourceId latch, Consumer<LatchWatch> onRetired) {
    this.client = client;
    this.latch = latch;
    this.onRetired = onRetired;
    this.channel = new LatchChannel(client, latch, this);
  }

  ResourceId latch() {
    return latch;
  }

  /** Completes when the store has nothing of it left. */
  CompletableFuture<Boolean> over() {
    return channel.over();
  }

  // ---- callers -----------------------------------------------------------------------------

  /** Lets somebody in; false if this object is retired and another one must be asked. */
  boolean enter(LatchAwaiter awaiter) {
    return channel.call(
        effects -> {
          if (retired) {
            return false;
          }
          awaiter.enter(asked);
          awaiting.add(awaiter);
          unanswered.add(awaiter);
          toAsk = true;
          channel.advance(effects);
          return true;
        });
  }

  /**
   * The wait is over.
   *
   * @return whether the awaiter has ended; otherwise only the answer to its first asking is
   *     awaited, which ends it
   */
  boolean waitOver(LatchAwaiter awaiter) {
    return channel.call(
        effects -> {
          if (!awaiting.contains(awaiter)) {
            return true;
          }
          if (!awaiter.answered() && !channel.failing()) {
            awaiter.setLate();
            return false;
          }
          if (channel.failing()) {
            fail(awaiter, channel.unreachable(), effects);
          } else {
            end(awaiter, false, effects);
          }
          return true;
        });
  }

  /** The store did not answer within any bound; the caller must go on nevertheless. */
  void fail(LatchAwaiter awaiter) {
    channel.step(
        effects -> {
          if (awaiting.contains(awaiter)) {
            fail(awaiter, channel.unreachable(), effects);
          }
        });
  }

  /** Fails a late awaiter whose call is still waiting to be sent. */
  void failIfBacklogged(LatchAwaiter awaiter) {
    channel.step(
        effects -> {
          if (awaiting.contains(awaiter) && channel.backlogged()) {
            fail(awaiter, channel.unreachable(), effects);
          }
        });
  }

  /** The caller has given up. */
  void withdraw(LatchAwaiter awaiter) {
    channel.step(
        effects -> {
          if (remove(awaiter)) {
            retireIfEmpty(effects);
          }
        });
  }

  /** The client closes. */
  void close() {
    channel.step(effects -> failAll(a -> true, client.closedFailure(latch.name()), effects));
  }

  private void end(LatchAwaiter awaiter, boolean ended, Effects effects) {
    remove(awaiter);
    awaiter.end(ended, effects);
    retireIfEmpty(effects);
  }

  private void fail(LatchAwaiter awaiter, HoldfastException failure, Effects effects) {
    remove(awaiter);
    awaiter.fail(failure, effects);
    retireIfEmpty(effects);
  }

  private boolean remove(LatchAwaiter awaiter) {
    boolean present = awaiting.remove(awaiter);
    if (present) {
      unanswered.remove(awaiter);
      client.backlog().remove();
    }
    return present;
  }

  private void failAll(Predicate<LatchAwaiter> which, HoldfastException failure, Effects effects) {
    for (LatchAwaiter awaiter : List.copyOf(awaiting)) {
      if (which.test(awaiter)) {
        fail(awaiter, failure, effects);
      }
    }
    retireIfEmpty(effects);
  }

  private void retireIfEmpty(Effects effects) {
    if (awaiting.isEmpty() && !retired) {
      retired = true;
      effects.add(() -> onRetired.accept(this));
      channel.end(effects);
    }
  }

  // ---- the line ----------------------------------------------------------------------------

  @Override
  public Optional<LatchRequest> next() {
    return toAsk && !retired
        ? Optional.of(new LatchRequest.Await(channel.id(), latch))
        : Optional.empty();
  }

  @Override
  public void onSending() {
    toAsk = false;
    asked++;
  }

  @Override
  public void onAnswer(LatchAnswer answer, Effects effects) {
    if (!(answer instanceof LatchAnswer.Applied applied)) {
      throw new IllegalStateException("Unexpected response to a latch await: " + answer);
    }
    LatchState state = applied.state();
    expected = state.count() > 0 && state.round() != told ? state.round() : 0;
    if (expected == 0) {
      channel.awaitsNothing();
    }
    // Each arrival causes a response, which must not cost a pass over all earlier waiters.
    boolean unchanged = expected != 0 && expected == openRound;
    openRound = expected;
    for (LatchAwaiter awaiter : List.copyOf(unchanged ? unanswered : awaiting)) {
      if (awaiter.hears(asked)) {
        unanswered.remove(awaiter);
        judge(awaiter, state, effects);
      }
    }
    if (!awaiting.isEmpty() && !toAsk) {
      channel.checkLater();
    }
  }

  private void judge(LatchAwaiter awaiter, LatchState state, Effects effects) {
    if (awaiter.round() == 0) {
      if (state.count() == 0) {
        end(awaiter, true, effects);
        return;
      }
      awaiter.adopt(state.round());
    }
    Standing standing =
        awaiter.round() == told ? standing(toldEnd) : state.standingOf(awaiter.round());
    if (standing != Standing.OPEN) {
      end(awaiter, standing, effects);
    } else if (awaiter.late()) {
      end(awaiter, false, effects);
    }
  }

  private static Standing standing(LatchEnd end) {
    return end == LatchEnd.COUNTED_DOWN ? Standing.ENDED : Standing.LOST;
  }

  private void end(LatchAwaiter awaiter, Standing standing, Effects effects) {
    if (standing == Standing.ENDED) {
      end(awaiter, true, effects);
    } else {
      fail(awaiter, LatchFailures.lost(latch, client.store()), effects);
    }
  }

  @Override
  public void onLatchEnded(long round, LatchEnd end, Effects effects) {
    told = round;
    toldEnd = end;
    if (expected == round) {
      expected = 0;
      channel.awaitsNothing();
    }
    for (LatchAwaiter awaiter : List.copyOf(awaiting)) {
      if (awaiter.round() == round) {
        end(awaiter, standing(end), effects);
      }
    }
    // Whoever is left awaits another round, of which the store may not remember to tell.
    toAsk = !awaiting.isEmpty();
  }

  @Override
  public void onFailure(HoldfastException failure, Effects effects) {
    toAsk = true;
    long nowNanos = client.nanos();
    if (client.closed() || failure instanceof ClientClosedException) {
      failAll(awaiter -> true, client.closedFailure(latch.name()), effects);
    } else if (failure instanceof StoreRefusedException) {
      failAll(awaiter -> true, failure, effects);
    } else {
      boolean tooLong = channel.outage().tooLong(nowNanos);
      failAll(a -> a.late() || (a.unlimited() && tooLong), channel.unreachable(), effects);
    }
  }

  @Override
  public void onStillDetached(Effects effects) {
    if (channel.outage().tooLong(client.nanos())) {
      failAll(LatchAwaiter::unlimited, channel.unreachable(), effects);
    }
  }

  @Override
  public void onDoubt() {
    toAsk = true;
  }

  @Override
  public void onSessionLost() {
    toAsk = true;
    expected = 0;
  }
}
