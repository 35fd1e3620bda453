package dev.holdfast.engine.request;

import dev.holdfast.HoldfastException;
import dev.holdfast.LossReason;
import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.Jitter;
import dev.holdfast.engine.session.OutageTracker;
import dev.holdfast.engine.session.SessionMember;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of one request id, for locks, semaphores and latches alike. At most one call is
 * in flight, so calls cannot overtake each other. Calls are idempotent, so a failed one is retried:
 * after a backoff, or on the next connection.
 *
 * <p>Mutable fields are guarded by the mutex that {@link #step} takes.
 */
public abstract class RequestDriver {

  private static final long RETRY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int RETRY_DOUBLINGS_MAX = 5;

  /** The kinds of call. A refresh repeats a granted request to extend its record. */
  public enum Call {
    NONE,
    OPEN_SESSION,
    REQUEST,
    REFRESH,
    SHRINK,
    RELEASE
  }

  protected final SessionServices client;
  private final RequestId id;

  // Also read without the mutex, by lease checks.
  private volatile @Nullable ClientSession session;
  private Call inFlight = Call.NONE;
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
  protected abstract void step(Consumer<Effects> transition);

  /** The receiver of session events; null once the request no longer needs to join a session. */
  protected abstract @Nullable SessionMember memberToJoin();

  /** Sends the call that the current state requires, if any. No call is in flight. */
  protected abstract void sendNext(Effects effects);

  protected abstract void onFailure(Call call, HoldfastException failure, Effects effects);

  public final RequestId id() {
    return id;
  }

  protected final boolean joined() {
    return session != null;
  }

  public final ClientSession session() {
    return Objects.requireNonNull(session, "The request has not joined a session");
  }

  /** Whether the last call failed or the session is disconnected. */
  public final boolean failing() {
    return failures > 0 || (joined() && !session().attached());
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
    send(Call.OPEN_SESSION, () -> client.session(resource()), this::join, effects);
  }

  private void join(ClientSession opened, Effects effects) {
    SessionMember member = memberToJoin();
    if (member == null) {
      sendNext(effects);
    } else if (opened.join(member)) {
      session = opened;
      sendNext(effects);
    } else {
      // The session has just ended, and its keeper is about to replace it.
      retry();
    }
  }

  /** Starts a call outside the mutex, and handles its outcome under it. */
  protected final <T> void send(
      Call call,
      Supplier<CompletionStage<T>> start,
      BiConsumer<T, Effects> onResponse,
      Effects effects) {
    inFlight = call;
    int sentIn = generation;
    BiConsumer<@Nullable T, @Nullable Throwable> completion =
        (response, failure) -> step(next -> complete(sentIn, response, failure, onResponse, next));
    effects.add(() -> start.get().whenComplete(completion));
  }

  private <T> void complete(
      int sentIn,
      @Nullable T response,
      @Nullable Throwable failure,
      BiConsumer<T, Effects> onResponse,
      Effects effects) {
    if (sentIn != generation) {
      return;
    }
    Call call = inFlight;
    inFlight = Call.NONE;
    if (response == null) {
      failures++;
      onFailure(call, Failures.of(failure, client.store()), effects);
      return;
    }
    if (call != Call.OPEN_SESSION) {
      resetBackoff();
      outage().reset();
    }
    onResponse.accept(response, effects);
  }

  protected final void resetBackoff() {
    failures = 0;
  }

  /** Advances after a jittered exponential backoff. While disconnected, the reconnect does. */
  protected final void retry() {
    if (!joined() || session().attached()) {
      long half = (RETRY_NANOS_MIN << Math.min(RETRY_DOUBLINGS_MAX, failures)) / 2;
      long delay = half + Jitter.below(half + 1, client.nanos(), id);
      var unused = client.context().scheduler().schedule(() -> step(this::advance), delay);
    }
  }

  protected final void stopPolling() {
    if (joined()) {
      session().unwatch(id);
    }
  }

  /** The store responded that the session has ended. */
  protected final void sessionGone(Effects effects) {
    ClientSession gone = session();
    effects.add(() -> gone.lose(LossReason.STORE_SAID));
  }

  /** Stops receiving session events, and discards the response to any call in flight. */
  protected final void leaveSession() {
    inFlight = Call.NONE;
    generation++;
    if (joined()) {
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
