package dev.holdfast.engine.request;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.flow.CallQueue;
import dev.holdfast.engine.flow.NotSentException;
import dev.holdfast.engine.flow.Priority;
import dev.holdfast.engine.flow.QueuedCall;
import dev.holdfast.engine.flow.ShardFlowControl;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.Jitter;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.engine.session.RetryPolicy;
import dev.holdfast.engine.session.SessionMember;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreSession;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends the store calls of one request id, for locks, semaphores and latches alike. At most one
 * call is in flight, so calls cannot overtake each other. Calls are idempotent, so a failed one is
 * retried: after a backoff, or on the next connection. A call counts as in flight while it waits in
 * the shard's {@link CallQueue}. Before its first call, a request <i>joins</i> a session to receive
 * that session's events.
 *
 * <p>Mutable fields are guarded by the mutex that {@link #transition} acquires.
 */
public abstract class RequestDriver {

  /** The kinds of call. */
  public enum Call {
    NONE(Priority.REQUEST),
    OPEN_SESSION(Priority.REQUEST),
    REQUEST(Priority.REQUEST),
    /** Updates a latch. Has priority over requests because, like a release, it unblocks waiters. */
    COMMAND(Priority.BACKGROUND),
    /** A partial release: returns some permits, or downgrades a write lock to a read lock. */
    SHRINK(Priority.LEASE),
    RELEASE(Priority.LEASE),
    /** Withdraws a request whose grant, if any, was never delivered to a caller. */
    CANCEL(Priority.BACKGROUND);

    private final Priority priority;

    Call(Priority priority) {
      this.priority = priority;
    }
  }

  /** Whether the request has reached the store in this session. */
  private enum Delivery {
    NOT_SENT,
    /** Every call was refused. */
    REFUSED,
    IN_DOUBT,
    RESPONDED
  }

  /**
   * If the store refuses every call for a request, the request is abandoned after this many
   * failures.
   */
  private static final int REFUSALS_MAX = 10;

  protected final SessionServices client;
  private final RequestId id;

  // Also read without the mutex, by lease checks.
  private volatile @Nullable ClientSession session;
  private Call inFlight = Call.NONE;
  private @Nullable QueuedCall<?> queued;
  private Delivery delivery = Delivery.NOT_SENT;
  private String inDoubtScope = "";
  // Incremented to discard the response to the call in flight.
  private int generation;
  private int failures;

  protected RequestDriver(SessionServices client, RequestId id) {
    this.client = client;
    this.id = id;
  }

  public abstract ResourceId resource();

  /** Called under the mutex. */
  public abstract OutageTracker outage();

  /** Runs a transition under the mutex, then its effects. */
  protected abstract void transition(Consumer<Effects> transition);

  /** The receiver of session events; null once the request no longer needs to join a session. */
  protected abstract @Nullable SessionMember memberToJoin();

  /** Sends the call that the current state requires, if any. No call is in flight. */
  protected abstract void sendNext(Effects effects);

  protected abstract void onFailure(Call call, HoldfastException failure, Effects effects);

  public final RequestId id() {
    return id;
  }

  protected final boolean hasJoinedSession() {
    return session != null;
  }

  public final ClientSession session() {
    return Objects.requireNonNull(session, "The request has not joined a session");
  }

  /** Whether the last call failed or the session is disconnected. */
  public final boolean failing() {
    return failures > 0 || (hasJoinedSession() && !session().connected());
  }

  /** Whether callers without wait time await a repetition. If so, a refusal will be reported. */
  public final boolean awaitRepetition() {
    boolean repeats = failing() && client.retryPolicy().repeatsAfterWait(resource());
    if (repeats && hasJoinedSession()) {
      session().watchForRefusal();
    }
    return repeats;
  }

  /** Whether any completed call may have created state in the store. */
  protected final boolean reachedStore() {
    return delivery != Delivery.NOT_SENT;
  }

  /**
   * Whether the store has refused every call for this request, including repeated attempts to
   * release it.
   */
  protected final boolean alwaysRefused() {
    return delivery == Delivery.REFUSED && failures >= REFUSALS_MAX;
  }

  /** Whether the call is still waiting in the call queue even though the store is responsive. */
  public final boolean backlogged() {
    return queued != null && !failing() && flowControl().calls().isQueued(queued);
  }

  protected final ShardFlowControl flowControl() {
    return client.flowControl(resource());
  }

  /** Sends the next call, unless one is in flight. */
  public final void advance(Effects effects) {
    if (idle()) {
      sendNext(effects);
    }
  }

  protected final boolean idle() {
    return inFlight == Call.NONE;
  }

  protected final void openSession(Effects effects) {
    // Not queued: all requests share one attempt to open the session.
    var completion = this.<ClientSession>beginCall(Call.OPEN_SESSION, this::join);
    effects.add(() -> {
      var _ = sessionToJoin().whenComplete(completion);
    });
  }

  /** Completes when the request may be sent in the returned session. Called without the mutex. */
  protected CompletableFuture<ClientSession> sessionToJoin() {
    return client.session(resource());
  }

  private void join(ClientSession opened, Effects effects) {
    SessionMember member = memberToJoin();
    if (member == null) {
      sendNext(effects);
    } else if (opened.join(member)) {
      session = opened;
      sendNext(effects);
    } else {
      // The session has just ended, and its manager is about to replace it.
      retry();
    }
  }

  /**
   * Queues a call outside the mutex, and handles its outcome under it.
   *
   * @param usesSlot whether the call counts against the call queue's concurrency limit; false if
   *     {@code start} queues the real call itself
   * @param start sends the call; its argument is the time of sending
   */
  protected final <T> void send(
      Call call,
      boolean usesSlot,
      LongFunction<CompletionStage<T>> start,
      BiConsumer<T, Effects> onResponse,
      Effects effects) {
    ShardFlowControl flowControl = flowControl();
    StoreSession store = session().store();
    LongFunction<CompletionStage<T>> checked =
        reachedStore() ? start : sentNanos -> startFirstCall(flowControl, store, start, sentNanos);
    QueuedCall<T> next =
        new QueuedCall<>(call.priority, resource(), usesSlot, checked, beginCall(call, onResponse));
    queued = next;
    effects.add(() -> flowControl.calls().submit(next));
  }

  /**
   * Starts the first call. During an outage it fails without being sent, so that the request needs
   * no release when its caller times out.
   */
  private <T> CompletionStage<T> startFirstCall(
      ShardFlowControl flowControl,
      StoreSession store,
      LongFunction<CompletionStage<T>> start,
      long sentNanos) {
    Optional<HoldfastException> failure =
        RetryPolicy.knownFailure(store, resource())
            .or(() -> flowControl.inDoubtLimiter().failureIfFull(resource().name()));
    return failure.isPresent()
        ? CompletableFuture.failedFuture(new NotSentException(failure.get()))
        : start.apply(sentNanos);
  }

  private <T> BiConsumer<@Nullable T, @Nullable Throwable> beginCall(
      Call call, BiConsumer<T, Effects> onResponse) {
    inFlight = call;
    int sentGeneration = generation;
    return (response, failure) ->
        transition(next -> complete(sentGeneration, response, failure, onResponse, next));
  }

  /** Drops the call in flight if it has not been sent, because it is no longer needed. */
  protected final void cancelUnsent() {
    if (inFlight == Call.OPEN_SESSION || (queued != null && flowControl().calls().cancel(queued))) {
      discardCall();
    }
  }

  private void discardCall() {
    inFlight = Call.NONE;
    queued = null;
    generation++;
  }

  private <T> void complete(
      int sentGeneration,
      @Nullable T response,
      @Nullable Throwable failure,
      BiConsumer<T, Effects> onResponse,
      Effects effects) {
    if (sentGeneration != generation) {
      return;
    }
    Call call = inFlight;
    inFlight = Call.NONE;
    queued = null;
    if (response == null) {
      failures++;
      onFailure(call, recordFailure(call, failure), effects);
      return;
    }
    if (call != Call.OPEN_SESSION) {
      onStoreResponded();
    }
    onResponse.accept(response, effects);
  }

  /** Records whether a failed call may have reached the store, and returns its exception. */
  private HoldfastException recordFailure(Call call, @Nullable Throwable thrown) {
    if (thrown instanceof NotSentException) {
      return Failures.of(thrown.getCause(), client.store());
    }
    HoldfastException failure = Failures.of(thrown, client.store());
    if (call != Call.OPEN_SESSION
        && (delivery == Delivery.NOT_SENT || delivery == Delivery.REFUSED)) {
      delivery = failure instanceof StoreRefusedException ? Delivery.REFUSED : Delivery.IN_DOUBT;
      if (delivery == Delivery.IN_DOUBT) {
        inDoubtScope = flowControl().inDoubtLimiter().add(resource().name(), failure);
      }
    }
    return failure;
  }

  /** The store has responded, or pushed an event about the request. */
  protected final void onStoreResponded() {
    setDelivery(Delivery.RESPONDED);
    resetBackoff();
    outage().reset();
  }

  private void setDelivery(Delivery next) {
    if (delivery == Delivery.IN_DOUBT) {
      flowControl().inDoubtLimiter().remove(inDoubtScope);
    }
    delivery = next;
  }

  protected final void resetBackoff() {
    failures = 0;
  }

  /**
   * Retries after a jittered exponential backoff. While disconnected, the reconnect triggers the
   * retry instead.
   */
  protected final void retry() {
    if (!hasJoinedSession() || session().connected()) {
      flowControl()
          .retries()
          .add(
              failures,
              bound -> Jitter.below(bound, client.nanos(), id),
              () -> transition(this::advance));
    }
  }

  protected final void stopPolling() {
    if (hasJoinedSession()) {
      session().stopPolling(id);
    }
  }

  /** The store responded that the session has ended. */
  protected final void onSessionGone(Effects effects) {
    effects.add(session()::onGone);
  }

  /** Stops receiving session events, and discards the response to any call in flight. */
  protected final void leaveSession() {
    cancelUnsent();
    discardCall();
    setDelivery(Delivery.NOT_SENT);
    if (hasJoinedSession()) {
      session().leave(id);
    }
  }

  /** Continues under the same id in a new session. */
  protected final void replaceSession(Effects effects) {
    leaveSession();
    session = null;
    sendNext(effects);
  }
}
