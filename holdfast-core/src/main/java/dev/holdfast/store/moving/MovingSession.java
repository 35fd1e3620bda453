package dev.holdfast.store.moving;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A session in each of two stores, which ends when either does. Thread-safe; its stages run on the
 * stores' threads.
 *
 * <p>A request acquires the previous store's lock and then the next one's, so two of them cannot
 * deadlock. Its sequence is the higher of the two. Before it is granted, the other store's floor is
 * raised to that, because the next holder may be a client of that store alone.
 *
 * <p>Answers are merged by the order of their constants, in which a later one is worse.
 */
final class MovingSession implements StoreSession {

  static final String ONLY_LOCKS =
      "Semaphores and latches cannot move between stores, because their counts could differ. Use"
          + " them through a client without a previous store";

  private final Both<LockStore> stores;
  private final Both<StoreSession> sessions;
  private final MovingEvents events;
  private final OppositeMoves opposite;
  private final TimeSource time;

  MovingSession(
      Both<LockStore> stores,
      Both<StoreSession> sessions,
      MovingEvents events,
      OppositeMoves opposite,
      TimeSource time) {
    this.stores = stores;
    this.sessions = sessions;
    this.events = events;
    this.opposite = opposite;
    this.time = time;
  }

  @Override
  public String id() {
    return sessions.next().id();
  }

  @Override
  public Duration ttl() {
    return Both.min(sessions.map(StoreSession::ttl));
  }

  @Override
  public Duration renewalInterval() {
    return Both.min(sessions.map(StoreSession::renewalInterval));
  }

  @Override
  public long renewedFrom(long sentNanos) {
    Both<Long> ages = sessions.map(session -> sentNanos - session.renewedFrom(sentNanos));
    return sentNanos - Both.max(ages);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    return sessions.call(session -> session.renew(held)).thenApply(Both::max);
  }

  @Override
  public Optional<HoldfastException> unavailable(String name) {
    return sessions.previous().unavailable(name).or(() -> sessions.next().unavailable(name));
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    if (request.resource().kind() != ResourceKind.LOCK) {
      return onlyLocks();
    }
    MovingRequest state = events.requests.computeIfAbsent(request.id(), id -> new MovingRequest());
    state.prompted = false;
    int disturbances = events.disturbances();
    // The lease time must not run in one store while the request waits in the other.
    Request untimed = request.withoutLeaseTime();
    return giveWayIfAsked(untimed, state)
        .thenCompose(ready -> requestInBoth(untimed, state, 0, time.nanos()))
        .thenCompose(answer -> finish(request, state, answer))
        .thenCompose(answer ->
            answer instanceof Granted
                ? events.inOrder(() -> requireUndisturbed(request, disturbances, answer))
                : completedFuture(answer));
  }

  private CompletionStage<?> giveWayIfAsked(Request request, MovingRequest state) {
    if (!state.givesWay || state.sequences != null) {
      return completedFuture(true);
    }
    return leaveNext(request, state)
        .thenCompose(left -> sessions.previous().release(request.resource(), request.id()))
        .thenRun(() -> state.givesWay = false);
  }

  private CompletionStage<RequestAnswer> requestInBoth(
      Request request, MovingRequest state, int retries, long startNanos) {
    return sessions
        .previous()
        .request(request)
        .thenCompose(answer ->
            answer instanceof Granted first
                ? requestInNext(request, state, first)
                    .thenCompose(
                        second -> retryIfCrossed(request, state, second, retries, startNanos))
                : leaveNext(request, state).thenApply(left -> answer));
  }

  private CompletionStage<RequestAnswer> retryIfCrossed(
      Request request, MovingRequest state, RequestAnswer inNext, int retries, long startNanos) {
    if (!(inNext instanceof RequestAnswer.Refused)) {
      return completedFuture(inNext);
    }
    return opposite
        .shouldRetry(request, retries, startNanos)
        .thenCompose(retry ->
            retry
                ? requestInBoth(request, state, retries + 1, startNanos)
                : completedFuture(inNext));
  }

  private void watchForDeadlock(Request request, MovingRequest state, long sequence) {
    if (state.waitsWith != sequence) {
      state.waitsWith = sequence;
      opposite.watch(
          request,
          sequence,
          () ->
              state.waitsWith == sequence
                  && state.sequences == null
                  && state.equals(events.requests.get(request.id())),
          () -> {
            state.givesWay = true;
            events.prompt(request.id());
          });
    }
  }

  /**
   * A store may lose its grant while the other is being asked. The engine would ignore that news,
   * because it does not know of the grant yet.
   */
  private RequestAnswer requireUndisturbed(
      Request request, int disturbances, RequestAnswer answer) {
    if (events.disturbances() != disturbances) {
      throw unconfirmed(request);
    }
    return answer;
  }

  /** The engine repeats the request after this failure. */
  private StoreUnavailableException unconfirmed(Request request) {
    return new StoreUnavailableException(
        "%s or %s may have lost a grant before it was used"
            .formatted(stores.previous().description(), stores.next().description()),
        request.resource().name(),
        stores.next().address(),
        null);
  }

  /** One store has lost a complete grant. The other's may have a lease time, so it goes too. */
  private CompletionStage<RequestAnswer> startOver(Request request) {
    return release(request.resource(), request.id())
        .thenCompose(released -> failedFuture(unconfirmed(request)));
  }

  /** The previous store has lost its grant. Keeping the other could deadlock with the successor. */
  private CompletionStage<?> leaveNext(Request request, MovingRequest state) {
    state.waitsWith = 0;
    return state.sentToNext
        ? sessions
            .next()
            .release(request.resource(), request.id())
            .thenRun(() -> state.sentToNext = false)
        : completedFuture(true);
  }

  private CompletionStage<RequestAnswer> requestInNext(
      Request request, MovingRequest state, Granted first) {
    state.sentToNext = true;
    return sessions
        .next()
        .request(request)
        .thenCompose(answer -> {
          if (answer instanceof Granted second) {
            return grant(request, state, new Both<>(first, second));
          }
          if (answer instanceof RequestAnswer.Queued) {
            watchForDeadlock(request, state, first.grant().sequence());
          }
          return answer instanceof RequestAnswer.Refused
              ? sessions
                  .previous()
                  .release(request.resource(), request.id())
                  .thenApply(released -> answer)
              : completedFuture(answer);
        });
  }

  private CompletionStage<RequestAnswer> grant(
      Request request, MovingRequest state, Both<Granted> grants) {
    Both<Long> sequences = grants.map(it -> it.grant().sequence());
    Both<Long> earlier = state.sequences;
    if (earlier != null && !earlier.equals(sequences)) {
      return events.afterLoss(request.id(), request).thenCompose(this::startOver);
    }
    CompletionStage<?> ordered =
        earlier == null ? orderSuccessors(request, sequences) : completedFuture(true);
    return ordered.thenApply(done -> {
      state.sequences = sequences;
      boolean othersWait =
          state.contended || grants.stream().anyMatch(it -> it.grant().othersWait());
      return new Granted(
          new Grant(Both.max(sequences), othersWait), Both.min(grants.map(Granted::units)));
    });
  }

  /** Raises the floor of the store that lags, and verifies that no successor has preceded that. */
  private CompletionStage<Void> orderSuccessors(Request request, Both<Long> sequences) {
    boolean previousLags = sequences.previous() < sequences.next();
    LockStore store = previousLags ? stores.previous() : stores.next();
    StoreSession session = previousLags ? sessions.previous() : sessions.next();
    return store
        .raiseSequences(Both.max(sequences))
        .thenCompose(raised -> session.request(request))
        .thenAccept(answer -> {
          if (!(answer instanceof Granted granted)
              || granted.grant().sequence() != Both.min(sequences)) {
            throw unconfirmed(request);
          }
        });
  }

  private CompletionStage<RequestAnswer> finish(
      Request request, MovingRequest state, RequestAnswer answer) {
    if (answer instanceof RequestAnswer.Queued && state.sequences != null) {
      return events.afterLoss(request.id(), request).thenCompose(this::startOver);
    } else if (answer instanceof RequestAnswer.Refused) {
      events.requests.remove(request.id());
    } else if (answer instanceof Granted && request.leaseTime().isPresent()) {
      return sessions
          .call(session ->
              session.settle(request.resource(), request.id(), request.leaseTime().get()))
          .thenCompose(settled ->
              Both.max(settled) == SettleAnswer.SETTLED
                  ? completedFuture(answer)
                  : startOver(request));
    }
    return completedFuture(answer);
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    // There is no state for another client's request, which a forced revocation releases.
    MovingRequest state = events.requests.get(id);
    if (state != null) {
      state.prompted = false;
    }
    CompletionStage<ReleaseAnswer> inNext =
        state == null || state.sentToNext
            ? sessions.next().release(resource, id)
            : completedFuture(new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, false));
    return sessions
        .previous()
        .release(resource, id)
        .thenCombine(inNext, Both::new)
        .thenApply(answers -> {
          events.requests.remove(id);
          return new ReleaseAnswer(
              Both.max(answers.map(ReleaseAnswer::outcome)),
              answers.stream().anyMatch(ReleaseAnswer::heldByOther));
        });
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return changeGrant(id, it -> it.settle(resource, id, leaseTime), SettleAnswer.NOT_HOLDING);
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return changeGrant(
        id, it -> it.extendLeaseTime(resource, id, leaseTime), HoldAnswer.NOT_HOLDING);
  }

  @Override
  public CompletionStage<HoldAnswer> repeatExtension(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return changeGrant(
        id, it -> it.repeatExtension(resource, id, leaseTime), HoldAnswer.NOT_HOLDING);
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return changeGrant(id, it -> it.holdAtLeast(resource, id, minimum), HoldAnswer.NOT_HOLDING);
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return changeGrant(id, it -> it.shrink(resource, id, units), ShrinkAnswer.NOT_HOLDING);
  }

  private <T extends Comparable<T>> CompletionStage<T> changeGrant(
      RequestId id, Function<StoreSession, CompletionStage<T>> change, T notHolding) {
    return sessions
        .call(change)
        .thenCompose(answers ->
            answers.stream().anyMatch(notHolding::equals)
                ? events.afterLoss(id, notHolding)
                : completedFuture(Both.max(answers)));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return onlyLocks();
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return onlyLocks();
  }

  private <T> CompletionStage<T> onlyLocks() {
    return failedFuture(new StoreRefusedException(ONLY_LOCKS, "", stores.next().address(), null));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return sessions.run(session -> session.acknowledge(id));
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return sessions.next().publishActivity(report);
  }

  @Override
  public boolean assumesWaiters() {
    return sessions.stream().anyMatch(StoreSession::assumesWaiters);
  }

  @Override
  public CompletionStage<Void> close() {
    events.close();
    return sessions.run(StoreSession::close);
  }

  @Override
  public CompletionStage<Void> closeHolding(Iterable<Known> unreleased) {
    events.close();
    List<Known> held = new ArrayList<>();
    unreleased.forEach(held::add);
    return sessions.run(session -> session.closeHolding(held));
  }
}
