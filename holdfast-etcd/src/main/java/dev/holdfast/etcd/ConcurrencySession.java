package dev.holdfast.etcd;

import dev.holdfast.etcd.Turns.Turn;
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
 * A session in the layout that other programs share. There the session's lease is the name of its
 * entry, so that each lock has room for one request of it. The others wait here for their turn, and
 * then take their place in the store behind whoever has come meanwhile.
 */
final class ConcurrencySession implements EntrySession {

  /** When to ask again; a request is asked for when its turn comes. */
  private static final Duration CHECK_AGAIN = Duration.ofSeconds(5);

  private final Parts parts;
  private final EtcdSession session;
  private final QueuedHolds holds;
  private final Turns turns = new Turns();

  ConcurrencySession(Parts parts, EtcdSession session) {
    this.parts = parts;
    this.session = session;
    this.holds = new QueuedHolds(parts, session);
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
        ? inTurn(request.resource(), turn -> ask(turn, request))
        : refused("shared locks", request.resource());
  }

  private CompletionStage<RequestAnswer> ask(Turn turn, Request request) {
    RequestId leaving = turn.leaving;
    if (leaving != null && !leaving.equals(request.id())) {
      // Its release had no answer. Nobody is told that the lock is busy because of that.
      return takeBack(turn, request.resource(), leaving).thenCompose(done -> ask(turn, request));
    }
    if (turn.line.isEmpty() || request.mayWait()) {
      turn.line.putIfAbsent(request.id(), request);
    }
    if (!turn.isFirst(request.id()) && !session.ended()) {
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
          if (turn.line.containsKey(id) && !turn.isFirst(id)) {
            turn.line.remove(id);
            return CompletableFuture.completedFuture(
                new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, true));
          }
          return takeBack(turn, resource, id);
        });
  }

  private CompletionStage<ReleaseAnswer> takeBack(Turn turn, ResourceId resource, RequestId id) {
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

  /** The store has nothing of a request any more: the next one has its turn. */
  private void leave(Turn turn, ResourceId resource, RequestId id) {
    holds.forget(id);
    if (id.equals(turn.leaving)) {
      turn.leaving = null;
    }
    if (turn.line.remove(id) == null || turn.line.isEmpty()) {
      return;
    }
    // Its lease is bounded when its client hears that it was granted.
    Request next = turn.line.values().iterator().next().withoutLeaseTime();
    inTurn(resource, same -> same.isFirst(next.id()) ? ask(same, next) : refused())
        .whenComplete((answer, failure) -> tell(next, answer, failure));
  }

  private static CompletionStage<RequestAnswer> refused() {
    return CompletableFuture.completedFuture(new RequestAnswer.Refused());
  }

  private void tell(Request request, @Nullable RequestAnswer answer, @Nullable Throwable failure) {
    if (answer instanceof RequestAnswer.Granted granted) {
      session.events().granted(request.id(), request.resource(), granted.grant());
    } else if (failure != null) {
      // Then it is asked again.
      session.events().refused(request.id());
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

  /** Makes a call when those before it have ended, unless they have taken all of its time. */
  private <T> CompletionStage<T> inTurn(
      ResourceId resource, Function<Turn, CompletionStage<T>> call) {
    long deadlineNanos = parts.calls().deadline();
    return turns.call(
        resource,
        turn ->
            parts.calls().leavesTime(deadlineNanos)
                ? call.apply(turn)
                : CompletableFuture.failedFuture(
                    parts.errors.unavailable(
                        "has not answered the calls before in time", resource.name(), null)));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return refused("latches", request.latch());
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return session.withGrant(resource, id, created -> holds.set(resource, id, minimum));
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
    return CompletableFuture.failedFuture(parts.errors.notInLayout(what, resource.name()));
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
