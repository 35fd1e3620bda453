package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.connection.ReconnectingConnection;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.promotion.Primary;
import dev.holdfast.jdbc.promotion.Promotions;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Applies all of a client's changes, on one thread and connection. Each cycle executes all pending
 * calls as one {@link GroupCommit}, without waiting for more to arrive. The same cycles poll the
 * rows that the client waits for.
 *
 * <p>Public methods are thread-safe. All other state is confined to the worker's thread.
 */
public final class Committer {

  private final Worker worker;
  private final ReconnectingConnection connection;
  private final String clientId;
  private final TimeSource time;
  private final Duration timeout;
  private final BooleanSupplier listening;
  private final Promotions promotions;
  private final ServerClock clock;
  private final Contention contention;
  private final SequenceFloor floor;
  private final RowSchedule schedule = new RowSchedule();
  private final BlockedCalls blockedCalls = new BlockedCalls();
  private final Map<String, LocalSession> sessions = new HashMap<>();

  /** The rows for which a refresh is queued. Coalesces notifications. Thread-safe. */
  private final Set<RowKey> queuedRefreshes = ConcurrentHashMap.newKeySet();

  private final AtomicLong createdRows = new AtomicLong();

  /** The number of the server that the current attempt reads and writes. */
  private long attemptServer;

  /** Written by the worker's thread after each cycle. */
  private volatile boolean hasRequests;

  /**
   * Creates a committer, whose {@link #runCycle} the worker must run.
   *
   * @param listening whether the client currently receives notifications
   */
  public Committer(
      Worker worker,
      String clientId,
      TimeSource time,
      Duration timeout,
      BooleanSupplier listening,
      Promotions promotions) {
    this.worker = worker;
    this.connection = worker.connection();
    this.clientId = clientId;
    this.time = time;
    this.timeout = timeout;
    this.listening = listening;
    this.promotions = promotions;
    this.clock = new ServerClock(time);
    this.contention = new Contention(clientId, clock, time);
    this.floor = new SequenceFloor(worker, clock, time, timeout);
  }

  public SequenceFloor floor() {
    return floor;
  }

  /** Queues a change. Changes of one row are applied in order of submission. */
  public <T> CompletableFuture<T> submit(Change<T> change) {
    PendingCall<T> call = new PendingCall<>(change, worker);
    Runnable task =
        () -> {
          TrackedRow row = schedule.track(change.key(), () -> newRow(change.key()));
          row.add(call, time.nanos());
          blockedCalls.watch(row);
          blockedCalls.onCallOf(change.session());
          if (change.mode() == Change.Mode.RELEASE && row.turnPauseNanos > 0) {
            // A release needs no turn.
            row.conflicts = 0;
          }
          schedule.makeReady(row);
        };
    if (!worker.execute(task)) {
      call.fail(Worker.closedFailure());
    }
    return call.result();
  }

  private TrackedRow newRow(RowKey key) {
    return new TrackedRow(key, new LocalRequests(sessions), connection.generation(), time.nanos());
  }

  /** Makes the next change of a held row probe for a row lock, instead of waiting for it. */
  public void expectRowLock(RowKey key) {
    worker.execute(() -> {
      TrackedRow row = schedule.find(key);
      if (row != null) {
        row.checkedByHolder = true;
      }
    });
  }

  /** Reports, on the worker's thread, whether the last attempt on a row has found it locked. */
  public void reportBlocked(RowKey key, Consumer<Boolean> listener) {
    worker.execute(() -> {
      TrackedRow row = schedule.find(key);
      listener.accept(row != null && row.blocked);
    });
  }

  /** Reads a row soon, if this client has requests in it. */
  public void refresh(RowKey key) {
    if (queuedRefreshes.add(key)) {
      worker.execute(() -> {
        queuedRefreshes.remove(key);
        TrackedRow row = schedule.find(key);
        if (row != null) {
          row.localRequests.resetWaiterReports();
          markOutdated(row);
        }
      });
    }
  }

  /**
   * Invalidates all cached rows, and rereads those in which this client has requests. Reconnects
   * first if the connection does not lead to the given server.
   */
  public void refreshAll(String serverIdentity, long roundTripNanos) {
    worker.execute(() -> {
      connection.revalidate(serverIdentity, roundTripNanos);
      schedule.activeRows().forEach(this::markOutdated);
    });
  }

  /**
   * Completes once each of this client's grants is stored on the given server, or has been reported
   * as lost. Fails if lock calls reach another server.
   */
  public CompletableFuture<Void> confirmGrants(LocalSession session, long server) {
    return worker
        .submit(tables -> {
          // Without any row, a connection that still leads to the former primary would pass.
          Set<RowKey> keys = new HashSet<>(Set.of(RowKey.revocationsOf(session.id())));
          schedule.activeRows().stream()
              .filter(row -> !row.localRequests.isEmpty())
              .forEach(row -> keys.add(row.key));
          return keys;
        })
        .thenCompose(keys -> Futures.forEach(keys, key -> repairOn(server, key)));
  }

  /** The call itself changes nothing, but like any that may write, it first repairs its row. */
  private CompletableFuture<Void> repairOn(long server, RowKey key) {
    return submit(
            new Change<>(
                key, /* session= */ null, Change.Mode.NEEDS_SERVER_TIME, row -> attemptServer))
        .thenCompose(reached -> {
          CompletableFuture<Void> result = new CompletableFuture<>();
          if (reached == server) {
            result.complete(null);
          } else {
            worker.fail(
                result,
                DatabaseFailure.unavailable("lock calls and renewals reach different servers"),
                "");
          }
          return result;
        });
  }

  private void markOutdated(TrackedRow row) {
    row.outdated = true;
    schedule.makeReady(row);
  }

  /** Starts delivering the events of a session. */
  public void addSession(LocalSession session) {
    worker.execute(() -> {
      // A restore may have ended the previous session. Versions above the clock then repeat.
      schedule.forgetCachedRows();
      sessions.put(session.id(), session);
    });
  }

  /** Forgets the requests of an ended session. */
  public void removeSession(LocalSession session) {
    worker.execute(() -> {
      sessions.remove(session.id());
      for (TrackedRow row : schedule.activeRows()) {
        row.localRequests.removeSession(session);
        if (row.isIdle()) {
          schedule.reschedule(row, /* listening= */ false, time.nanos());
        }
      }
    });
  }

  /** Whether this client had any held or waiting requests at the end of the last cycle. */
  public boolean hasRequests() {
    return hasRequests;
  }

  /** Returns about how many rows this client has inserted since the previous call. */
  public long takeCreatedRowCount() {
    return createdRows.getAndSet(0);
  }

  /** Runs one cycle, and returns the nanoseconds until the next is due. For the worker only. */
  public long runCycle() {
    List<TrackedRow> due = schedule.takeDue(time.nanos());
    if (!due.isEmpty()) {
      try {
        due.forEach(this::failExpiredCalls);
        due.stream().filter(row -> row.inDoubt).forEach(this::addCleanup);
        createdRows.addAndGet(connection.call(timeout, tables -> commit(tables, due)));
        due.stream().filter(TrackedRow::needsCleanup).forEach(this::addCleanup);
      } catch (RuntimeException | Error failure) {
        for (TrackedRow row : due) {
          row.failCalls(failure);
          // No caller retries a repair, but an outdated row is polled.
          row.outdated |= row.needsCleanup();
        }
      }
      for (TrackedRow row : due) {
        row.admitLaterCalls();
        blockedCalls.watch(row);
        schedule.reschedule(row, listening.getAsBoolean(), time.nanos());
      }
    }
    blockedCalls.report(sessions.values());
    hasRequests = schedule.hasActiveRows();
    return schedule.nanosUntilDue(time.nanos());
  }

  private long commit(Tables tables, List<TrackedRow> rows) throws SQLException {
    try {
      return newCommit(tables, promotions.primary()).run(rows);
    } catch (GroupRead.UncheckedServerException otherServer) {
      return newCommit(tables, promotions.check(tables)).run(rows);
    }
  }

  private GroupCommit newCommit(Tables tables, Primary primary) {
    attemptServer = primary.server();
    return new GroupCommit(
        new CommitContext(
            tables,
            clientId,
            connection.generation(),
            sessions,
            clock,
            time,
            listening.getAsBoolean(),
            primary),
        contention);
  }

  /** Fails the calls that were queued during a connection failure, or have run out of time. */
  private void failExpiredCalls(TrackedRow row) {
    long nowNanos = time.nanos();
    Predicate<PendingCall<?>> failIfExpired =
        call -> {
          DatabaseFailure failure = connection.failureSince(call.earlierFailure);
          if (failure == null && call.hasBeenRetriedFor(timeout, nowNanos)) {
            failure =
                DatabaseFailure.blocked(
                    (row.blocked
                            ? "another transaction has locked the row of '%s' for %s; holdfast doctor lists such transactions"
                            : "other clients have changed the row of '%s' at every attempt for %s")
                        .formatted(row.key.name(), DurationText.of(timeout)));
          }
          if (failure != null) {
            call.fail(failure);
          }
          return failure != null;
        };
    row.calls.removeIf(failIfExpired);
    row.laterCalls.removeIf(failIfExpired);
    if (row.calls.isEmpty()) {
      row.clearCalls();
    }
    row.admitLaterCalls();
  }

  /**
   * Queues a cleanup if the row has no other call. The cleanup resolves a write whose outcome is
   * unknown and removes orphaned entries, which would otherwise remain until the lock's next use.
   */
  private void addCleanup(TrackedRow row) {
    if (row.calls.isEmpty()) {
      row.calls.add(new PendingCall<>(Change.cleanup(row.key), worker));
    }
  }

  /** Fails the calls that are still waiting. Call it once the worker has stopped. */
  public void failPendingCalls() {
    schedule.activeRows().forEach(row -> row.failCalls(Worker.closedFailure()));
  }
}
