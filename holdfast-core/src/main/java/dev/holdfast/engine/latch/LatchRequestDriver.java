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
 * Sends the store calls of one latch {@link Handler} and retries them. All calls use one request
 * id, even if the session is replaced.
 *
 * <p>Mutable fields, here and in the handler, are guarded by the mutex. Actions that must not run
 * under the mutex are added to an {@link Effects} list, which runs after the mutex is released.
 */
final class LatchRequestDriver extends RequestDriver implements SessionMember {

  private enum State {
    OPEN,
    CANCELLING,
    DONE
  }

  /** A {@link LatchCommand} or {@link LatchWatch}. Called under the driver's mutex. */
  interface Handler {

    /** The request that is due, if any. Has no side effects. */
    Optional<LatchRequest> nextRequest();

    /** The result of {@link #nextRequest} is being sent. */
    void onSending();

    /**
     * The store responded with {@link LatchAnswer.Applied}, or with {@link LatchAnswer.Other} if
     * the request named the wrong round. A round is one countdown from the initial count to zero.
     */
    void onAnswer(LatchAnswer answer, Effects effects);

    /** A call failed. It is retried unless the handler ends the driver. */
    void onFailure(HoldfastException failure, Effects effects);

    /** Repeated every few seconds while disconnected. */
    default void onStillDisconnected(Effects effects) {}

    default void onConnectionRefused(Effects effects) {}

    /** Notifications may have been lost, or a poll is due. */
    default void onRefreshNeeded() {}

    /** The session and its subscription are lost. A new session will be opened. */
    default void onSessionLost() {}

    /** The store reported the end of a round. */
    default void onLatchEnded(long round, LatchEnd end, Effects effects) {}
  }

  private final ResourceId latch;
  private final Handler handler;
  private final OutageTracker outage = new OutageTracker();
  private final ReentrantLock mutex = new ReentrantLock();

  // Awaited by the closing client.
  private final CompletableFuture<Boolean> done = new CompletableFuture<>();

  private State state = State.OPEN;
  // Whether the store may have registered this request to be notified when the count reaches zero.
  private boolean subscribed;

  LatchRequestDriver(SessionServices client, ResourceId latch, Handler handler) {
    super(client, client.nextRequestId());
    this.latch = latch;
    this.handler = handler;
  }

  @Override
  public ResourceId resource() {
    return latch;
  }

  @Override
  public OutageTracker outage() {
    return outage;
  }

  /** Completes when the store has no state left for this request, or it cannot be removed. */
  CompletableFuture<Boolean> done() {
    return done;
  }

  @Override
  protected void transition(Consumer<Effects> transition) {
    Boolean _ =
        transitionAndGet(effects -> {
          transition.accept(effects);
          return true;
        });
  }

  /** Like {@link #transition}, with a result. */
  <T> T transitionAndGet(Function<Effects, T> transition) {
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

  // ---- called by the handler, under the mutex -------------------------------------------------

  /** Records that the store has no subscription to cancel. */
  void clearSubscription() {
    subscribed = false;
  }

  /** Ends the request, and cancels its subscription in the store. */
  void end(Effects effects) {
    if (state == State.OPEN) {
      state = State.CANCELLING;
      stopPolling();
      cancelUnsent();
      advance(effects);
    }
  }

  void schedulePoll() {
    session().startPolling(this, session().ttl());
  }

  @Override
  protected SessionMember memberToJoin() {
    return this;
  }

  @Override
  protected void sendNext(Effects effects) {
    if (state == State.OPEN) {
      handler.nextRequest().ifPresent(request -> sendRequest(request, effects));
    } else if (state == State.CANCELLING && subscribed && reachedStore()) {
      StoreSession store = session().store();
      send(
          Call.CANCEL,
          /* usesSlot= */ true,
          sentNanos -> store.release(resource(), id()),
          (answer, next) -> finish(next),
          effects);
    } else if (state == State.CANCELLING) {
      finish(effects);
    }
  }

  private void sendRequest(LatchRequest request, Effects effects) {
    if (!hasJoinedSession()) {
      openSession(effects);
      return;
    }
    handler.onSending();
    subscribed |= request instanceof LatchRequest.Await;
    StoreSession store = session().store();
    Call call = request instanceof LatchRequest.Await ? Call.REQUEST : Call.COMMAND;
    send(call, /* usesSlot= */ true, sentNanos -> store.latch(request), this::onAnswer, effects);
  }

  private void onAnswer(LatchAnswer answer, Effects effects) {
    if (answer instanceof LatchAnswer.Gone) {
      onSessionGone(effects);
      return;
    }
    if (state == State.OPEN) {
      handler.onAnswer(answer, effects);
    }
    advance(effects);
  }

  @Override
  protected void onFailure(Call call, HoldfastException failure, Effects effects) {
    effects.add(outage().recordFailure(client.retryPolicy(), resource(), client.nanos(), failure));
    if (state == State.OPEN) {
      handler.onFailure(failure, effects);
    }
    if (state == State.CANCELLING && (!reachedStore() || alwaysRefused())) {
      finish(effects);
    } else if (idle() && state != State.DONE) {
      retry();
    }
  }

  private void finish(Effects effects) {
    state = State.DONE;
    leaveSession();
    effects.add(() -> done.complete(true));
  }

  HoldfastException unavailableFailure() {
    return backlogged()
        ? client.backlog().timeoutFailure(latch.name())
        : outage().failure(client.context().store(), resource(), "");
  }

  // ---- session events -------------------------------------------------------------------------

  @Override
  public void onLatchEnded(long round, LatchEnd end) {
    transition(effects -> {
      if (state == State.OPEN) {
        handler.onLatchEnded(round, end, effects);
        advance(effects);
      }
    });
  }

  @Override
  public void onDisconnected() {
    transition(effects -> outage().begin(client.nanos()));
  }

  @Override
  public void onStillDisconnected() {
    transition(effects -> {
      if (state == State.OPEN) {
        handler.onStillDisconnected(effects);
      }
    });
  }

  @Override
  public void onConnectionRefused() {
    transition(handler::onConnectionRefused);
  }

  @Override
  public void onReconnected(Phase phase, boolean processChanged) {
    transition(effects -> {
      Phase retryPhase = state == State.CANCELLING ? Phase.RELEASES : Phase.REQUESTS;
      if (phase == retryPhase) {
        outage().reset();
        handler.onRefreshNeeded();
        advance(effects);
      }
    });
  }

  @Override
  public void poll() {
    transition(effects -> {
      handler.onRefreshNeeded();
      advance(effects);
    });
  }

  @Override
  public void onSessionLost(LossReason reason) {
    transition(effects -> {
      if (state == State.DONE) {
        return;
      }
      subscribed = false;
      handler.onSessionLost();
      replaceSession(effects);
    });
  }
}
