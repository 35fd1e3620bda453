package dev.holdfast.store.moving;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.ForwardingSessionListener;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Merges the events of a session's two stores. One store's grant is never passed on: it prompts the
 * engine to repeat the request, which then continues in the other store. Called on store and timer
 * threads.
 */
final class MovingEvents {

  private static final long PROMPT_NANOS_MIN = MILLISECONDS.toNanos(1);
  private static final long PROMPT_NANOS_MAX = SECONDS.toNanos(1);

  final Map<RequestId, MovingRequest> requests = new ConcurrentHashMap<>();

  private final SessionEventDispatcher engine;
  private final StoreContext context;
  private final AtomicInteger disturbances = new AtomicInteger();
  private final Side previous;
  private final Side next;

  /** A time that extends no session, because one store's reconnect does not renew the other. */
  private final long longAgoNanos;

  /** Whether either store has reconnected to another process. Confined to tasks of the engine. */
  private boolean anyProcessChanged;

  MovingEvents(SessionListener listener, StoreContext context, Duration ttl) {
    this.engine = new SessionEventDispatcher(listener);
    this.context = context;
    this.longAgoNanos = context.time().nanos() - ttl.toNanos();
    this.previous = new Side(Both::previous);
    this.next = new Side(Both::next);
  }

  SessionListener previous() {
    return previous;
  }

  SessionListener next() {
    return next;
  }

  void close() {
    engine.close();
    requests.clear();
  }

  /**
   * Reports a lost grant, and then returns a result. Given only the result, the engine would not
   * release the grant in the other store.
   */
  <T> CompletionStage<T> afterLoss(RequestId id, T result) {
    engine.onMissing(Set.of(id));
    return inOrder(() -> result);
  }

  /** Completes a call after the events so far, and before any later one. */
  <T> CompletionStage<T> inOrder(Supplier<T> result) {
    return CompletableFuture.supplyAsync(result, engine);
  }

  /** Counts the events after which a store may no longer have a grant that it has reported. */
  int disturbances() {
    return disturbances.get();
  }

  /** Makes the engine repeat a request that is not granted yet. */
  void prompt(RequestId id) {
    MovingRequest request = requests.get(id);
    if (request != null && request.sequences == null) {
      request.prompted = true;
      prompt(id, request, PROMPT_NANOS_MIN);
    }
  }

  /** Repeats the prompt, because the engine ignores it while a call of the request is in flight. */
  private void prompt(RequestId id, MovingRequest request, long delayNanos) {
    if (request.prompted && request.sequences == null && !engine.hasEnded()) {
      engine.onRefused(id);
      if (request.prompted && delayNanos <= PROMPT_NANOS_MAX) {
        var _ = context.scheduler().schedule(() -> prompt(id, request, 2 * delayNanos), delayNanos);
      }
    }
  }

  /** Receives the events of one store. */
  private final class Side extends ForwardingSessionListener {
    private final Function<Both<Long>, Long> ownSequence;

    /** Confined to tasks of the engine. */
    private boolean detached;

    private volatile int blockedCalls;

    Side(Function<Both<Long>, Long> ownSequence) {
      super(engine);
      this.ownSequence = ownSequence;
    }

    @Override
    public void onGrant(RequestId id, ResourceId resource, Grant grant) {
      MovingRequest request = requests.get(id);
      if (request == null) {
        // Both stores have confirmed its release since.
        return;
      }
      Both<Long> sequences = request.sequences;
      if (sequences == null) {
        prompt(id);
      } else if (ownSequence.apply(sequences) < grant.sequence()) {
        // A second grant: the store has lost the first.
        engine.onMissing(Set.of(id));
      }
    }

    @Override
    public void onCallsBlocked(int count) {
      blockedCalls = count;
      super.onCallsBlocked(previous.blockedCalls + next.blockedCalls);
    }

    @Override
    public void onRefused(RequestId id) {
      prompt(id);
    }

    @Override
    public void onOthersWait(RequestId id) {
      MovingRequest request = requests.get(id);
      if (request != null) {
        request.contended = true;
      }
      engine.onOthersWait(id);
    }

    @Override
    public void onRevoked(Revocation revocation) {
      MovingRequest request = requests.get(revocation.id());
      engine.onRevoked(request == null ? revocation : request.withLeaseToken(revocation));
    }

    @Override
    public void onMissing(Set<RequestId> missing) {
      if (!missing.isEmpty()) {
        disturbances.incrementAndGet();
        engine.onMissing(missing);
      }
    }

    @Override
    public void onDetached() {
      disturbances.incrementAndGet();
      engine.forward(listener -> {
        detached = true;
        listener.onDetached();
      });
    }

    @Override
    public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
      engine.forward(listener -> {
        detached = false;
        anyProcessChanged |= processChanged;
        // Unlike onAttached, this makes the engine release them in the other store.
        listener.onMissing(missing);
        if (!previous.detached && !next.detached) {
          listener.onAttached(longAgoNanos, anyProcessChanged, Set.of());
          anyProcessChanged = false;
        }
      });
    }
  }
}
