package dev.holdfast.etcd.session;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.hold.QueuedHolds;
import dev.holdfast.etcd.session.PerLockSequencer.Turn;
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
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A session in the shared layout. An entry is named after the session's lease, so the store has
 * room for one request per session and lock. Further requests wait locally and are enqueued in
 * turn.
 */
final class ConcurrencySession implements EntrySession {

  /** The polling interval of a request that waits locally. */
  private static final Duration CHECK_AGAIN = Duration.ofSeconds(5);

  private final Cluster cluster;
  private final EtcdSession session;
  private final QueuedHolds holds;
  private final PerLockSequencer turns = new PerLockSequencer();

  ConcurrencySession(Cluster cluster, EtcdSession session) {
    this.cluster = cluster;
    this.session = session;
    this.holds = new QueuedHolds(cluster, session);
  }

  @Override
  public String id() {
    return session.id();
  }

  @Override
  public String keyOf(ResourceId resource, RequestId request) {
    return session.keyOf(resource, request);
  }

  @Override
  public Duration ttl() {
    return session.ttl();
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return session.renew(held);
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return request.units() == Request.ALL
        ? inTurn(request.resource(), turn -> acquire(turn, request))
        : refused("shared locks", request.resource());
  }

  private CompletionStage<RequestAnswer> acquire(Turn turn, Request request) {
    RequestId leaving = turn.leaving;
    if (leaving != null && !leaving.equals(request.id())) {
      // Retry a release with an unknown outcome, so that it does not make the lock appear busy.
      return releaseInStore(turn, request.resource(), leaving)
          .thenCompose(done -> acquire(turn, request));
    }
    if (turn.queue.isEmpty() || request.mayWait()) {
      turn.queue.putIfAbsent(request.id(), request);
    }
    if (!turn.isFirst(request.id()) && !session.events().hasEnded()) {
      return request.mayWait()
          ? CompletableFuture.completedFuture(new RequestAnswer.Queued(0, CHECK_AGAIN))
          : refused();
    }
    return session
        .request(request)
        .thenApply(
            answer -> {
              if (answer instanceof RequestAnswer.Refused) {
                leave(turn, request.resource(), request.id());
              }
              return answer;
            });
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return inTurn(
        resource,
        turn -> {
          if (turn.queue.containsKey(id) && !turn.isFirst(id)) {
            turn.queue.remove(id);
            return CompletableFuture.completedFuture(
                new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, true));
          }
          return releaseInStore(turn, resource, id);
        });
  }

  private CompletionStage<ReleaseAnswer> releaseInStore(
      Turn turn, ResourceId resource, RequestId id) {
    if (turn.isFirst(id)) {
      turn.leaving = id;
    }
    return session
        .release(resource, id)
        .thenApply(
            answer -> {
              leave(turn, resource, id);
              return answer;
            });
  }

  /** Starts the next request, now that this one has no entry. */
  private void leave(Turn turn, ResourceId resource, RequestId id) {
    holds.forget(id);
    if (id.equals(turn.leaving)) {
      turn.leaving = null;
    }
    if (turn.queue.remove(id) == null || turn.queue.isEmpty()) {
      return;
    }
    // The engine sets the lease time when it receives the grant.
    Request next = turn.queue.values().iterator().next().withoutLeaseTime();
    inTurn(resource, same -> same.isFirst(next.id()) ? acquire(same, next) : refused())
        .whenComplete((answer, failure) -> report(next, answer, failure));
  }

  private static CompletionStage<RequestAnswer> refused() {
    return CompletableFuture.completedFuture(new RequestAnswer.Refused());
  }

  private void report(
      Request request, @Nullable RequestAnswer answer, @Nullable Throwable failure) {
    if (answer instanceof RequestAnswer.Granted granted) {
      session.events().onGrant(request.id(), request.resource(), granted.grant());
    } else if (failure != null) {
      // Makes the engine retry.
      session.events().onRefused(request.id());
    }
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return inTurn(
        resource,
        turn ->
            session
                .settle(resource, id, leaseTime)
                .thenApply(
                    answer -> {
                      if (answer == SettleAnswer.NOT_HOLDING) {
                        leave(turn, resource, id);
                      }
                      return answer;
                    }));
  }

  /** Runs a call after the earlier ones, unless they have used up its timeout. */
  private <T> CompletionStage<T> inTurn(
      ResourceId resource, Function<Turn, CompletionStage<T>> call) {
    long deadlineNanos = cluster.calls().deadline();
    return turns.call(
        resource,
        turn ->
            cluster.calls().leavesTime(deadlineNanos)
                ? call.apply(turn)
                : CompletableFuture.failedFuture(
                    cluster
                        .errors()
                        .unavailable(
                            "timed out on earlier calls for '" + resource.name() + "'; retry later",
                            resource.name(),
                            null)));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return refused("latches", request.latch());
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return session.withGrant(resource, id, entry -> holds.set(resource, id, minimum));
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return refused("shared locks", resource);
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return refused("semaphores", change.semaphore());
  }

  private <T> CompletionStage<T> refused(String what, ResourceId resource) {
    return CompletableFuture.failedFuture(cluster.errors().notInLayout(what, resource.name()));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return session.acknowledge(id);
  }

  @Override
  public CompletionStage<Void> close() {
    return session.close();
  }
}
