package dev.holdfast.engine.latch;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.engine.request.Effects;
import dev.holdfast.engine.request.RequestDriver;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.engine.session.SessionMember;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreSession;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Drives the calls of one {@link User} of a latch under one request id, across sessions.
 *
 * <p>Mutable fields, here and in the user, are guarded by the mutex.
 */
final class LatchChannel extends RequestDriver implements SessionMember {

  private enum State {
    OPEN,
    LEAVING,
    OVER
  }

  /** A command or a watch. Called under the channel's mutex. */
  interface User {

    /** The request that is due, if any. Has no side effects. */
    Optional<LatchRequest> next();

    /** The result of {@link #next} is being sent. */
    void onSending();

    /** The store has answered, {@code Applied} or {@code Other}. */
    void onAnswer(LatchAnswer answer, Effects effects);

    /** A call failed. It is retried unless the user ends the channel. */
    void onFailure(HoldfastException failure, Effects effects);

    /** Repeated every few seconds while disconnected. */
    default void onStillDetached(Effects effects) {}

    /** Notifications may have been lost, or a poll is due. */
    default void onDoubt() {}

    /** The session and its subscription are lost. A new session will be opened. */
    default void onSessionLost() {}

    /** The store says that a round is over. */
    default void onLatchEnded(long round, LatchEnd end, Effects effects) {}
  }

  private final ResourceId latch;
  private final User user;
  private final OutageTracker outage = new OutageTracker();
  private final ReentrantLock mutex = new ReentrantLock();

  // Awaited by the closing client.
  private final CompletableFuture<Boolean> over = new CompletableFuture<>();

  private State state = State.OPEN;
  // Whether the store may have a subscription for this request.
  private boolean awaits;

  LatchChannel(SessionServices client, ResourceId latch, User user) {
    super(client, client.nextRequestId());
    this.latch = latch;
    this.user = user;
  }

  @Override
  public ResourceId resource() {
    return latch;
  }

  @Override
  public OutageTracker outage() {
    return outage;
  }

  /** Completes when the store has nothing of it left, or nothing can be done about it. */
  CompletableFuture<Boolean> over() {
    return over;
  }

  @Override
  protected void step(Consumer<Effects> transition) {
    Boolean unused =
        call(
            effects -> {
              transition.accept(effects);
              return true;
            });
  }

  /** As {@link #step}, with a result. */
  <T> T call(Function<Effects, T> transition) {
    Effects effects = new Effects();
    T result;
    mutex.lock();
    try {
      result = transition.apply(effects);
    } finally {
      mutex.unlock();
    }
    effects.run();
    return result;
  }

  // ---- for the user, under the mutex -------------------------------------------------------

  /** The store has no subscription to cancel. */
  void awaitsNothing() {
    awaits = false;
  }

  /** Ends the request, and cancels its subscription in the store. */
  void end(Effects effects) {
    if (state == State.OPEN) {
      state = State.LEAVING;
      stopPolling();
      cancelUnsent();
      advance(effects);
    }
  }

  void checkLater() {
    session().watch(this, session().ttl());
  }

  @Override
  protected SessionMember memberToJoin() {
    return this;
  }

  @Override
  protected void sendNext(Effects effects) {
    if (state == State.OPEN) {
      user.next().ifPresent(request -> sendRequest(request, effects));
    } else if (state == State.LEAVING && awaits && reachedStore()) {
      StoreSession store = session().store();
      send(
          Call.CANCEL,
          true,
          sentNanos -> store.release(resource(), id()),
          (answer, next) -> finish(next),
          effects);
    } else if (state == State.LEAVING) {
      finish(effects);
    }
  }

  private void sendRequest(LatchRequest request, Effects effects) {
    if (!joined()) {
      openSession(effects);
      return;
    }
    user.onSending();
    awaits |= request instanceof LatchRequest.Await;
    StoreSession store = session().store();
    Call call = request instanceof LatchRequest.Await ? Call.REQUEST : Call.COMMAND;
    send(call, true, sentNanos -> store.latch(request), this::onAnswer, effects);
  }

  private void onAnswer(LatchAnswer answer, Effects effects) {
    if (answer instanceof LatchAnswer.Gone) {
      sessionGone(effects);
      return;
    }
    if (state == State.OPEN) {
      user.onAnswer(answer, effects);
    }
    advance(effects);
  }

  @Override
  protected void onFailure(Call call, HoldfastException failure, Effects effects) {
    effects.add(outage().failed(client.context().store(), resource(), client.nanos(), failure));
    if (state == State.OPEN) {
      user.onFailure(failure, effects);
    }
    if (state == State.LEAVING && (!reachedStore() || refusedThroughout())) {
      finish(effects);
    } else if (idle() && state != State.OVER) {
      retry();
    }
  }

  private void finish(Effects effects) {
    state = State.OVER;
    leaveSession();
    effects.add(() -> over.complete(true));
  }

  HoldfastException unreachable() {
    return backlogged()
        ? client.backlog().late(latch.name())
        : outage().failure(client.context().store(), resource(), "");
  }

  // ---- events of the session ---------------------------------------------------------------

  @Override
  public void onLatchEnded(long round, LatchEnd end) {
    step(
        effects -> {
          if (state == State.OPEN) {
            user.onLatchEnded(round, end, effects);
            advance(effects);
          }
        });
  }

  @Override
  public void onDetached() {
    step(effects -> outage().begin(client.nanos()));
  }

  @Override
  public void onStillDetached() {
    step(
        effects -> {
          if (state == State.OPEN) {
            user.onStillDetached(effects);
          }
        });
  }

  @Override
  public void onAttached(Phase phase, boolean processChanged) {
    step(
        effects -> {
          if ((state == State.LEAVING) == (phase == Phase.RELEASES)) {
            outage().reset();
            user.onDoubt();
            advance(effects);
          }
        });
  }

  @Override
  public void poll() {
    step(
        effects -> {
          user.onDoubt();
          advance(effects);
        });
  }

  @Override
  public void onSessionLost(LossReason reason) {
    step(
        effects -> {
          if (state == State.OVER) {
            return;
          }
          awaits = false;
          user.onSessionLost();
          replaceSession(effects);
        });
  }
}
