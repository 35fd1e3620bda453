package dev.holdfast.redis;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.connection.TooFewReplicasException;
import dev.holdfast.redis.flow.Window;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.store.support.ForwardingSessionListener;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets grants and renewals of a session count only when enough replicas have them. Does nothing
 * when none are asked for.
 *
 * <p>A grant that was pushed is not told: the store is asked for the request again, and the answer
 * is confirmed and told. So what a server has pushed that is the primary no more is never confirmed
 * by its successor. A grant that too few replicas have is released before the client hears of the
 * refusal.
 *
 * <p>The engine does not know of that poll, so its release can overtake it, and the poll then
 * enters the request again. Such an orphan is released here: at once, and after a failure with each
 * reconnect and renewal. Only polls that were sent can leave one, and a window bounds those.
 *
 * <p>A renewal that is not confirmed fails, though it has extended the session where it arrived.
 * Replicas take all writes in one order, so that whoever has a grant has the renewals before it:
 * the session lives there as long as the last confirmed renewal says.
 */
final class Confirmations {

  private static final Logger LOGGER = System.getLogger(Confirmations.class.getName());

  private static final int CALLS_IN_FLIGHT_MAX = 256;

  private final StoreParts parts;
  private final Map<RequestId, Mark> marks = new ConcurrentHashMap<>();
  private final Map<RequestId, Supplier<CompletionStage<?>>> orphans = new ConcurrentHashMap<>();

  /** Polls by their mark, and releases of orphans by their id. */
  private final Window<Object> calls = new Window<>(CALLS_IN_FLIGHT_MAX);

  private final AtomicLong renewedNanos;

  /**
   * Whether a request's grant counts. Several confirmations of it can be in flight, one for a push
   * and one for the client's own call, and the first to finish decides for all: a grant is never
   * both handed out and released here.
   *
   * @param sequence of the confirmed grant; 0 if there is none
   * @param rejection why the request is being released; null unless it is
   */
  private record Verdict(long sequence, @Nullable Throwable rejection) {
    static final Verdict OPEN = new Verdict(0, null);

    Verdict after(long granted, @Nullable Throwable failure) {
      if (rejection != null) {
        return this;
      }
      if (failure == null) {
        return new Verdict(granted, null);
      }
      boolean rejected = sequence == 0 && tooFew(failure);
      return rejected ? new Verdict(0, failure) : this;
    }
  }

  /** What is known of a request that was made and not released. */
  private static final class Mark {

    private final Supplier<CompletionStage<?>> again;
    private final AtomicReference<Verdict> verdict = new AtomicReference<>(Verdict.OPEN);

    // Each written by one thread at a time, in the order of the answers and messages.
    private volatile boolean othersWait;
    private volatile @Nullable Throwable refusal;

    /** Asks the store again, for what it says now. */
    private Mark(Supplier<CompletionStage<?>> again) {
      this.again = again;
    }

    private Verdict verdict() {
      return Objects.requireNonNull(verdict.get());
    }
  }

  /** For a session that is about to be opened. */
  Confirmations(StoreParts parts) {
    this.parts = parts;
    this.renewedNanos = new AtomicLong(parts.context.time().nanos());
  }

  // ---- renewals ----------------------------------------------------------------------------

  /** A renewal was answered; it counts when it is confirmed. */
  CompletionStage<RenewAnswer> renewed(SessionState at, long sentNanos, RenewAnswer answer) {
    if (!parts.confirmed || answer != RenewAnswer.RENEWED) {
      return CompletableFuture.completedFuture(answer);
    }
    releaseOrphans();
    return at.link()
        .confirmKey(parts.keys.sign())
        .thenApply(
            confirmed -> {
              renewedNanos.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
              return answer;
            });
  }

  /** From when the session's validity counts after an attachment, which nobody has confirmed. */
  long countsFrom(long sentNanos) {
    return parts.confirmed ? renewedNanos.get() : sentNanos;
  }

  // ---- grants ------------------------------------------------------------------------------

  /**
   * Asks for a request.
   *
   * @param ask sends it, with a lease time in milliseconds or 0, and has the answer confirmed
   */
  CompletionStage<RequestAnswer> asking(
      RedisSession session,
      Request request,
      long lease,
      LongFunction<CompletionStage<RequestAnswer>> ask) {
    if (!parts.confirmed) {
      return ask.apply(lease);
    }
    Mark mark =
        marks.computeIfAbsent(
            request.id(), id -> new Mark(() -> askAgain(session, request, () -> ask.apply(0))));
    Throwable refusal = mark.refusal;
    if (refusal != null) {
      // What was granted meanwhile was refused and released.
      mark.refusal = null;
      return CompletableFuture.failedFuture(refusal);
    }
    return ask.apply(lease)
        .thenApply(
            answer -> {
              // Only the engine's own call ends a request, so one without a mark has no owner.
              if (!entered(answer)) {
                forget(request.id());
              }
              return answer;
            });
  }

  /** A message says that the request was granted. */
  private CompletionStage<?> askAgain(
      RedisSession session, Request request, Supplier<CompletionStage<RequestAnswer>> ask) {
    SessionState asked = session.state();
    Mark mark = marks.get(request.id());
    if (mark == null) {
      return CompletableFuture.completedFuture(true);
    }
    return ask.get()
        .whenComplete(
            (answer, failure) -> {
              if (marks.get(request.id()) != mark) {
                if (failure != null || entered(answer)) {
                  orphans.put(
                      request.id(), () -> session.release(request.resource(), request.id()));
                  releaseOrphan(request.id());
                }
              } else if (answer instanceof RequestAnswer.Granted granted) {
                session
                    .events()
                    .forward(
                        listener -> {
                          if (session.state().isAttachedLike(asked)) {
                            listener.onGrant(request.id(), request.resource(), granted.grant());
                          }
                        });
              } else if (failure != null && session.state().isAttachedLike(asked)) {
                Throwable cause = Futures.cause(failure);
                mark.refusal = cause instanceof StoreRefusedException ? cause : null;
                session.events().onRefused(request.id());
              }
            });
  }

  private static boolean entered(@Nullable RequestAnswer answer) {
    return answer instanceof RequestAnswer.Granted || answer instanceof RequestAnswer.Queued;
  }

  private void releaseOrphans() {
    orphans.keySet().forEach(this::releaseOrphan);
  }

  private void releaseOrphan(RequestId id) {
    calls.submit(
        id,
        () -> {
          Supplier<CompletionStage<?>> release = orphans.get(id);
          // With a mark, the request was made again and has an owner.
          if (release == null || marks.containsKey(id)) {
            orphans.remove(id);
            return CompletableFuture.completedFuture(true);
          }
          return release
              .get()
              .whenComplete(
                  (released, failure) -> {
                    if (failure == null) {
                      orphans.remove(id, release);
                    } else {
                      LOGGER.log(Level.DEBUG, "Releasing request " + id + " failed", failure);
                    }
                  });
        });
  }

  /** The request is being released. */
  void forget(RequestId id) {
    Mark mark = marks.remove(id);
    if (mark != null) {
      calls.cancel(mark);
    }
  }

  /**
   * The store has answered; a grant counts when it is confirmed.
   *
   * @param at what answered
   * @param release releases the request
   */
  CompletionStage<RequestAnswer> answered(
      SessionState at, RequestId id, RequestAnswer answer, Supplier<CompletionStage<?>> release) {
    Mark mark = marks.get(id);
    Throwable rejection = mark == null ? null : mark.verdict().rejection();
    if (rejection != null) {
      // This call may have entered the request again.
      return refused(rejection, release);
    }
    if (!parts.confirmed || !(answer instanceof RequestAnswer.Granted granted)) {
      return CompletableFuture.completedFuture(answer);
    }
    if (mark != null && mark.verdict().sequence() == granted.grant().sequence()) {
      return CompletableFuture.completedFuture(answer);
    }
    return at.link()
        .confirm(parts.keys.sign())
        .handle((confirmed, failure) -> decide(mark, granted, failure, release))
        .thenCompose(Function.identity());
  }

  private static CompletionStage<RequestAnswer> decide(
      @Nullable Mark mark,
      RequestAnswer.Granted granted,
      @Nullable Throwable failure,
      Supplier<CompletionStage<?>> release) {
    if (mark == null) {
      return failure == null
          ? CompletableFuture.completedFuture(granted)
          : refused(failure, release);
    }
    Grant grant = granted.grant();
    Verdict verdict = mark.verdict.updateAndGet(before -> before.after(grant.sequence(), failure));
    Throwable rejection = verdict.rejection();
    if (rejection != null) {
      return refused(rejection, release);
    }
    if (failure != null && !(verdict.sequence() == grant.sequence() && tooFew(failure))) {
      return CompletableFuture.failedFuture(failure);
    }
    // Somebody may have begun to wait meanwhile, and it is told only once.
    return CompletableFuture.completedFuture(
        new RequestAnswer.Granted(
            new Grant(grant.sequence(), grant.othersWait() || mark.othersWait), granted.units()));
  }

  /** What too few replicas have is given back. When nobody can tell, the client asks again. */
  private static CompletionStage<RequestAnswer> refused(
      Throwable failure, Supplier<CompletionStage<?>> release) {
    Throwable cause = Futures.cause(failure);
    if (!(cause instanceof TooFewReplicasException)) {
      return CompletableFuture.failedFuture(failure);
    }
    return release
        .get()
        .handle(
            (released, notReleased) -> {
              // If it is not released, the client releases it again when it hears of the refusal.
              throw new CompletionException(cause);
            });
  }

  private static boolean tooFew(Throwable failure) {
    return Futures.cause(failure) instanceof TooFewReplicasException;
  }

  // ---- messages ----------------------------------------------------------------------------

  /** Stands before a listener, and tells it of no grant that is not confirmed. */
  SessionListener before(SessionListener listener) {
    return parts.confirmed ? new Unconfirmed(listener) : listener;
  }

  private final class Unconfirmed extends ForwardingSessionListener {

    private Unconfirmed(SessionListener listener) {
      super(listener);
    }

    @Override
    public void onGrant(RequestId id, ResourceId resource, Grant grant) {
      Mark mark = marks.get(id);
      if (mark == null || mark.verdict().sequence() != 0) {
        // To whoever does not wait for it, it is a grant to give back, or nothing new.
        super.onGrant(id, resource, grant);
        return;
      }
      calls.submit(mark, mark.again);
    }

    @Override
    public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
      releaseOrphans();
      super.onAttached(sentNanos, processChanged, missing);
    }

    @Override
    public void onOthersWait(RequestId id) {
      Mark mark = marks.get(id);
      if (mark != null) {
        mark.othersWait = true;
      }
      super.onOthersWait(id);
    }
  }
}
