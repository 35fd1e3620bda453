package dev.holdfast.jdbc.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockView.Party;
import dev.holdfast.jdbc.commit.Change;
import dev.holdfast.jdbc.commit.Change.Mode;
import dev.holdfast.jdbc.commit.LocalSession;
import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.promotion.PauseReport;
import dev.holdfast.jdbc.state.ActivityRules;
import dev.holdfast.jdbc.state.LatchRules;
import dev.holdfast.jdbc.state.LockRules;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.PermitRules;
import dev.holdfast.jdbc.state.RevocationRules;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.TableNames;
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
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.sql.LockRow;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.PendingCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A session, stored as a row of the session table. Each of its requests refers to it by id.
 * Thread-safe.
 */
public final class JdbcSession implements StoreSession, LockRow.Source {

  /**
   * How long a close waits for pending calls and releases, which serve waiters at once. The other
   * locks end with the session, which must be deleted before the closing client disconnects.
   */
  private static final long RELEASING_AT_CLOSE_NANOS = Duration.ofMillis(750).toNanos();

  private static final int RELEASES_PER_BATCH = 128;

  private final SessionManager manager;
  private final LocalSession local;
  private final Renewer renewer;
  private final boolean keepsFence;
  private final CheckedTransactions checkedTransactions;
  private final ConfirmedCountdowns countdowns = new ConfirmedCountdowns();
  private final PendingCalls pendingCalls = new PendingCalls();

  JdbcSession(SessionManager manager, LocalSession local, Renewer renewer, Dialect dialect) {
    this.keepsFence = dialect == Dialect.POSTGRESQL;
    this.manager = manager;
    this.local = local;
    this.renewer = renewer;
    this.checkedTransactions = new CheckedTransactions(manager, dialect);
  }

  @Override
  public String id() {
    return local.id();
  }

  @Override
  public Duration ttl() {
    return local.ttl();
  }

  /** The tables that hold this session and its requests. */
  public TableNames tableNames() {
    return manager.options().names();
  }

  public CheckedTransactions checkedTransactions() {
    return checkedTransactions;
  }

  /** Logs a misuse as a warning once per client, and then at debug level. */
  public void warnOnce(String template, String lockName) {
    manager.warnOnce(template, lockName);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    return renewer.renew(heldRequests);
  }

  /** Returns the error with which a call would fail without being sent; empty if it can be sent. */
  @Override
  public Optional<HoldfastException> unavailable(String name) {
    return Optional.ofNullable(manager.changeWorker().connection().outage())
        .map(
            failure -> DatabaseFailure.toHoldfastException(failure, manager.displayOptions(), name))
        .or(() -> pause().isPaused() ? Optional.of(pause().failure(name)) : Optional.empty());
  }

  private PauseReport pause() {
    return manager.promotions().report();
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    String name = request.resource().name();
    if (pause().isPaused()) {
      return CompletableFuture.failedFuture(pause().failure(name));
    }
    Party requester = manager.requester(request.thread(), request.note());
    return this.<Optional<RequestAnswer>>ifAlive(
            request.resource(),
            request.leaseTime().isPresent() ? Mode.NEEDS_SERVER_TIME : Mode.MAY_USE_CACHE,
            Optional.of(new RequestAnswer.Gone()),
            row ->
                row.isPaused()
                    ? Optional.empty()
                    : Optional.of(
                        LockRules.request(
                            row, id(), requester, request, manager.isListening(), keepsFence)))
        .thenApply(answer -> answer.orElseThrow(() -> pause().failure(name)));
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    renewer.onReleaseStarted(id);
    return checkedTransactions.watch(RowKey.of(resource), id, () -> sendRelease(resource, id));
  }

  private CompletableFuture<ReleaseAnswer> sendRelease(ResourceId resource, RequestId id) {
    return this.<ReleaseAnswer>submit(
            RowKey.of(resource),
            Mode.RELEASE,
            row ->
                resource.kind() == ResourceKind.LATCH
                    ? LatchRules.unsubscribe(row, id(), id)
                    : LockRules.release(row, id(), id))
        .whenComplete((answer, failure) -> renewer.onReleaseEnded(id, failure == null));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    Predicate<RequestId> confirmed = countdowns.confirmedSoFar();
    CompletableFuture<LatchAnswer> answer =
        ifAlive(
            request.latch(),
            Mode.NEEDS_SERVER_TIME,
            new LatchAnswer.Gone(),
            row -> LatchRules.execute(row, id(), request, confirmed));
    if (!(request instanceof LatchRequest.CountDown)) {
      return answer;
    }
    return answer.thenApply(result -> {
      if (result instanceof LatchAnswer.Applied) {
        countdowns.add(request.id());
      }
      return result;
    });
  }

  /** Starts the lease time of a request that was granted after a wait. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return ifAlive(
        resource,
        Mode.NEEDS_SERVER_TIME,
        SettleAnswer.NOT_HOLDING,
        row -> LockRules.startLeaseTime(row, id, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return ifAlive(
        resource,
        Mode.NEEDS_SERVER_TIME,
        HoldAnswer.NOT_HOLDING,
        row -> LockRules.extendLeaseTime(row, id, leaseTime));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return ifAlive(
        resource,
        Mode.NEEDS_SERVER_TIME,
        HoldAnswer.NOT_HOLDING,
        row -> LockRules.holdAtLeast(row, id, minimum));
  }

  /** Releases all but {@code units} of a request's permits or lock shares. */
  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return ifAlive(
        resource,
        Mode.MAY_USE_CACHE,
        ShrinkAnswer.NOT_HOLDING,
        row -> LockRules.shrink(row, id, units));
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    // A retry carries its age, the time since its first attempt. again() returns a copy whose age
    // includes the time spent in the queue.
    long submittedNanos = manager.time().nanos();
    return ifAlive(
        change.semaphore(),
        Mode.NEEDS_SERVER_TIME,
        new PermitsAnswer(PermitsAnswer.Outcome.GONE, 0),
        row ->
            PermitRules.change(
                row,
                change.age().isZero()
                    ? change
                    : change.again(
                        change.age().plusNanos(manager.time().nanos() - submittedNanos))));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return submit(
            RowKey.revocationsOf(id()),
            Mode.NEEDS_SERVER_TIME,
            row -> RevocationRules.acknowledge(row, id))
        .thenAccept(existed -> {});
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return submit(
            RowKey.activityOf(id()),
            Mode.NEEDS_SERVER_TIME,
            row -> ActivityRules.publish(row, id(), report))
        .thenAccept(changed -> {});
  }

  @Override
  public CompletionStage<Void> close() {
    return closeHolding(List.of());
  }

  @Override
  public boolean assumesWaiters() {
    return !manager.isListening();
  }

  /**
   * Deletes the session after its releases and pending calls, which would otherwise find it ended.
   */
  @Override
  public CompletionStage<Void> closeHolding(Iterable<Known> heldLocks) {
    local.events().close();
    CompletableFuture<Void> released =
        releaseUntil(manager.time().nanos() + RELEASING_AT_CLOSE_NANOS, heldLocks.iterator());
    return Futures.within(
            CompletableFuture.allOf(released, pendingCalls.whenDelivered()),
            manager.scheduler(),
            RELEASING_AT_CLOSE_NANOS,
            TimeoutException::new)
        .exceptionally(failure -> null)
        .thenCompose(done -> manager.delete(local));
  }

  /** Each batch starts on the thread that has completed the previous one. */
  private CompletableFuture<Void> releaseUntil(long endNanos, Iterator<Known> held) {
    if (!held.hasNext() || manager.time().nanos() - endNanos >= 0) {
      return CompletableFuture.completedFuture(null);
    }
    List<Known> batch = new ArrayList<>();
    while (held.hasNext() && batch.size() < RELEASES_PER_BATCH) {
      batch.add(held.next());
    }
    return Futures.forEach(batch, lock -> release(lock.resource(), lock.id()))
        .thenCompose(done -> releaseUntil(endNanos, held));
  }

  private <T> CompletableFuture<T> ifAlive(
      ResourceId resource, Mode mode, T whenEnded, Function<MutableRow, T> rule) {
    return submit(
        RowKey.of(resource), mode, row -> row.isAlive(id()) ? rule.apply(row) : whenEnded);
  }

  private <T> CompletableFuture<T> submit(RowKey key, Mode mode, Function<MutableRow, T> rule) {
    return pendingCalls.track(manager.committer().submit(new Change<>(key, id(), mode, rule)));
  }

  @Override
  public Optional<LeaseFence> rowOf(Lease lease, boolean exclusive) {
    return LeaseFence.of(lease, exclusive);
  }
}
