package dev.holdfast.etcd;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Futures;
import dev.holdfast.etcd.connection.Watches.Watch;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A session in etcd: a lease, and everything that hangs on it.
 *
 * <p>What the store has of each request is remembered here, so that to ask again about one costs a
 * read and no write. The truth is in the store all the same.
 */
final class EtcdSession implements EntrySession {

  private static final int RENEWALS_PER_TTL = 6;

  private final Parts parts;
  private final long lease;
  private final Duration ttl;
  private final Fence fence;
  private final SessionEvents events;
  private final Revocations revocations;
  private final Slots slots;
  private final Map<RequestId, Place> places = new ConcurrentHashMap<>();
  private final Map<RequestId, Scheduler.Timer> ends = new ConcurrentHashMap<>();

  private final Map<RequestId, MinimumHold> holds = new ConcurrentHashMap<>();
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicReference<@Nullable Watch> watch = new AtomicReference<>();

  /**
   * What is known of a request.
   *
   * @param created the revision at which its entry was created
   * @param holds whether it holds; else it waits
   */
  record Place(long created, boolean holds) {}

  EtcdSession(Parts parts, long lease, Duration ttl, long epoch, SessionListener listener) {
    this.parts = parts;
    this.lease = lease;
    this.ttl = ttl;
    this.fence = new Fence(parts, lease, epoch);
    this.events = new SessionEvents(listener);
    this.revocations = new Revocations(parts, lease, events);
    this.slots = new Slots(parts.keys, lease);
  }

  /** Begins to listen. */
  void begin() {
    watch.set(
        parts
            .cluster
            .watches()
            .watch(parts.keys.aboutSession(lease), new SessionWatcher(parts, this)));
  }

  @Override
  public String id() {
    return Keys.sessionId(lease);
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  @Override
  public String keyOf(ResourceId resource, RequestId request) {
    // What has ended has no entry; under which key none is found does not matter.
    return slots.find(request).orElseGet(() -> parts.keys.request(resource, lease, 0));
  }

  long lease() {
    return lease;
  }

  Fence fence() {
    return fence;
  }

  SessionEvents events() {
    return events;
  }

  Revocations revocations() {
    return revocations;
  }

  Slots slots() {
    return slots;
  }

  boolean ended() {
    return ended.get();
  }

  @Nullable Place place(RequestId id) {
    return places.get(id);
  }

  void remember(RequestId id, Place place) {
    places.put(id, place);
  }

  /** Whether the entry was granted. It then holds until it is deleted, whatever a read suggests. */
  boolean wasGranted(RequestId id, long created) {
    return new Place(created, true).equals(places.get(id));
  }

  /**
   * Records that a request keeps waiting or gives up, atomically with respect to {@link #granted}.
   *
   * @return false if it was granted first
   */
  boolean unlessGranted(RequestId id, long created, boolean keepsWaiting) {
    Place holding = new Place(created, true);
    Place next = keepsWaiting ? new Place(created, false) : null;
    return !holding.equals(
        places.compute(id, (same, known) -> holding.equals(known) ? known : next));
  }

  @Nullable MinimumHold minimumHold(RequestId id) {
    return holds.get(id);
  }

  private CompletableFuture<Void> eachHold(Function<MinimumHold, CompletableFuture<?>> operation) {
    return CompletableFuture.allOf(
        holds.values().stream().map(operation).toArray(CompletableFuture<?>[]::new));
  }

  void forget(RequestId id) {
    holds.remove(id);
    places.remove(id);
    Scheduler.Timer end = ends.remove(id);
    if (end != null) {
      end.cancel();
    }
  }

  /** Has the entry of a request deleted when its bounded lease is over; once. */
  void endLater(RequestId id, long nanos, Rpc<TxnAnswer> deletion) {
    ends.computeIfAbsent(
        id,
        bounded ->
            parts
                .context
                .scheduler()
                .schedule(
                    () -> {
                      if (ends.remove(id) != null && !ended()) {
                        parts
                            .calls()
                            .repeat(deletion, parts.calls().deadline())
                            // Who waits deletes it as well.
                            .exceptionally(failure -> null);
                      }
                    },
                    nanos));
  }

  /** A request that waited holds now. */
  void granted(ResourceId resource, RequestId id, Grant grant) {
    if (!ended() && places.replace(id, new Place(grant.sequence(), true)) != null) {
      events.granted(id, resource, grant);
    }
  }

  /** A request that waited does no more. */
  void refused(RequestId id) {
    places.remove(id);
    events.refused(id);
  }

  /** Messages may have been lost: somebody may wait for anything that is held. */
  void othersMayWait() {
    places.forEach(
        (id, place) -> {
          if (place.holds()) {
            events.othersWait(id);
          }
        });
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return call(
        "",
        () -> completed(RenewAnswer.GONE),
        () -> {
          Duration limit = ttl.dividedBy(RENEWALS_PER_TTL);
          Duration timeout = parts.calls().timeout();
          Duration bound = limit.compareTo(timeout) < 0 ? limit : timeout;
          long validUntilNanos = parts.context.time().nanos() + ttl.toNanos();
          CompletableFuture<Void> looked = new HeldLook(parts, this, held).run(bound);
          return new KeepAlive(parts, lease)
              .secondsLeft(bound)
              .thenCombine(looked, (seconds, done) -> seconds)
              .thenCompose(
                  seconds -> {
                    if (seconds <= 0) {
                      throw new SessionGoneException();
                    }
                    revocations.tellAgain();
                    return eachHold(hold -> hold.renewed(validUntilNanos, bound));
                  })
              .thenApply(covered -> RenewAnswer.RENEWED);
        });
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return call(
        request.resource().name(),
        () -> completed(new RequestAnswer.Gone()),
        () -> {
          Asking asking = new Asking(parts, this, request);
          return request.mayWait()
              ? asking.ask()
              : parts.releases.done(request.resource()::equals).thenCompose(done -> asking.ask());
        });
  }

  @Override
  public CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    return call(
        requests.get(0).resource().name(),
        () -> completed(List.of(new RequestAnswer.Gone())),
        () ->
            parts
                .releases
                .done(any -> requests.stream().anyMatch(request -> request.resource().equals(any)))
                .thenCompose(done -> new Together(parts, this, requests, allOrNone).ask()));
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    if (resource.kind() == ResourceKind.LATCH) {
      return call(
          resource.name(),
          () -> completed(new ReleaseAnswer(ReleaseAnswer.Outcome.GONE, false)),
          () -> new LatchCalls(parts, this, resource).leave(id));
    }
    return parts.releases.add(
        resource,
        call(
                resource.name(),
                () -> new Releasing(parts, this, resource, id).afterEnd(),
                () -> new Releasing(parts, this, resource, id).release())
            .toCompletableFuture());
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return call(
        resource.name(),
        () -> completed(SettleAnswer.NOT_HOLDING),
        () -> new Settling(parts, this, resource, id).settle(leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return withGrant(
        resource,
        id,
        created ->
            holds
                .computeIfAbsent(id, first -> new MinimumHold(parts, this, resource, id, created))
                .set(minimum));
  }

  /** Stores a minimum hold, given the create revision of a request that was granted. */
  CompletionStage<HoldAnswer> withGrant(
      ResourceId resource, RequestId id, Function<Long, CompletionStage<HoldAnswer>> store) {
    Place place = places.get(id);
    Supplier<CompletionStage<HoldAnswer>> none = () -> completed(HoldAnswer.NOT_HOLDING);
    return call(
        resource.name(),
        none,
        place == null || !place.holds() ? none : () -> store.apply(place.created()));
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return call(
        resource.name(),
        () -> completed(ShrinkAnswer.NOT_HOLDING),
        () -> new Shrinking(parts, this, resource, id).shrink(units));
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return call(
        change.semaphore().name(),
        () -> completed(new PermitsAnswer(PermitsAnswer.Outcome.GONE, 0)),
        () -> new PermitsCalls(parts, change.semaphore()).change(this, change));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return call(
        "", () -> CompletableFuture.completedFuture(null), () -> revocations.acknowledge(id));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return call(
        request.latch().name(),
        () -> completed(new LatchAnswer.Gone()),
        () -> new LatchCalls(parts, this, request.latch()).ask(request));
  }

  @Override
  public CompletionStage<Void> close() {
    events.silence();
    if (!end()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> closed = new CompletableFuture<>();
    // Overtaken by the end of the lease, a release would not know whether it was in time.
    var unused =
        parts
            .releases
            .done(any -> true)
            .thenCompose(done -> eachHold(MinimumHold::detach))
            .thenCompose(done -> parts.calls().repeat(Rpcs.revoke(lease), parts.calls().deadline()))
            .whenComplete(
                (revoked, failure) -> {
                  if (failure == null || CallFailedException.saysNoLease(failure)) {
                    closed.complete(null);
                  } else {
                    closed.completeExceptionally(parts.errors.of(failure, ""));
                  }
                });
    return closed;
  }

  private static <T> CompletionStage<T> completed(T answer) {
    return CompletableFuture.completedFuture(answer);
  }

  /** The store has said that the session has ended. */
  void gone() {
    if (end()) {
      events.gone();
    }
  }

  /** Lets go of everything that the session has here; false if it had ended before. */
  private boolean end() {
    if (!ended.compareAndSet(false, true)) {
      return false;
    }
    Watch watched = watch.get();
    if (watched != null) {
      watched.end();
    }
    parts.queues.leaveAll(this);
    parts.latchWatches.leaveAll(this);
    places.clear();
    ends.values().forEach(Scheduler.Timer::cancel);
    ends.clear();
    return true;
  }

  /** Makes a call; when the session has ended, or turns out to have, the answer is known. */
  private <T> CompletionStage<T> call(
      String lockName, Supplier<CompletionStage<T>> ifEnded, Supplier<CompletionStage<T>> call) {
    if (parts.cluster.closed()) {
      return CompletableFuture.failedFuture(parts.errors.unavailable("was closed", lockName, null));
    }
    if (ended()) {
      return explained(lockName, ifEnded.get());
    }
    CompletableFuture<T> done = new CompletableFuture<>();
    var unused =
        call.get()
            .whenComplete(
                (value, failure) -> {
                  if (failure == null) {
                    done.complete(value);
                  } else if (saysGone(failure)) {
                    gone();
                    Futures.pass(() -> explained(lockName, ifEnded.get()), done);
                  } else {
                    done.completeExceptionally(parts.errors.of(failure, lockName));
                  }
                });
    return done;
  }

  private static boolean saysGone(Throwable failure) {
    return Futures.cause(failure) instanceof SessionGoneException
        || CallFailedException.saysNoLease(failure);
  }

  private <T> CompletionStage<T> explained(String lockName, CompletionStage<T> answer) {
    return answer.handle(
        (value, failure) -> {
          if (failure != null) {
            throw new CompletionException(parts.errors.of(failure, lockName));
          }
          return value;
        });
  }
}
