package dev.holdfast.jdbc.session;

import dev.holdfast.jdbc.commit.LocalSession;
import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.promotion.Primary;
import dev.holdfast.jdbc.promotion.Promotions;
import dev.holdfast.jdbc.state.RefusedChangeException;
import dev.holdfast.jdbc.state.RevocationRules;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.jdbc.table.Snapshot;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Renews one session, on a connection that no lock traffic can delay. Each renewal also verifies
 * held locks, delivers revocations and detects a change of server. Thread-safe.
 */
final class Renewer {

  private static final Logger LOGGER = System.getLogger(Renewer.class.getName());

  private enum Release {
    IN_PROGRESS,
    FAILED
  }

  private record Reclaims(Primary primary, CompletableFuture<Void> done) {}

  private final SessionManager manager;
  private final LocalSession session;
  private final Duration timeout;
  private final AtomicInteger attemptsInProgress = new AtomicInteger();

  /**
   * The requests whose release is unconfirmed. They may already be gone from their rows, which must
   * not be reported as a loss.
   */
  private final Map<RequestId, Release> releasing = new ConcurrentHashMap<>();

  private final AtomicBoolean checksAreFailing = new AtomicBoolean();

  /** The server of the last renewal, if it has had a pause. Written by the renewal thread. */
  private volatile @Nullable Primary promoted;

  /** Written by any thread. A lost update only repeats the work. */
  private volatile @Nullable Reclaims reclaims;

  // The server process and the connection of the last check. Confined to the renewal thread.
  private String serverIdentity;
  private int generation;

  /** Called on the renewal thread. */
  Renewer(SessionManager manager, LocalSession session, String serverIdentity) {
    this.manager = manager;
    this.session = session;
    this.serverIdentity = serverIdentity;
    generation = manager.renewalWorker().connection().generation();
    Duration sixthOfTtl = session.ttl().dividedBy(6);
    timeout =
        sixthOfTtl.compareTo(manager.options().timeout()) < 0
            ? sixthOfTtl
            : manager.options().timeout();
  }

  void onReleaseStarted(RequestId id) {
    releasing.put(id, Release.IN_PROGRESS);
  }

  void onReleaseEnded(RequestId id, boolean confirmed) {
    releasing.computeIfPresent(id, (key, release) -> confirmed ? null : Release.FAILED);
  }

  /**
   * Forgets failed releases, because the caller may never retry them. Keeps those whose requests
   * this renewal still verifies. Later renewals do not need them, because a request is no longer
   * listed as held once its release has begun.
   */
  private void forgetFailedReleases(List<Known> heldRequests) {
    for (RequestId id : List.copyOf(releasing.keySet())) {
      if (heldRequests.stream().noneMatch(request -> request.id().equals(id))) {
        releasing.remove(id, Release.FAILED);
      }
    }
  }

  /**
   * Extends the session, then runs the checks. If another renewal is still in progress, this one
   * skips the checks, so that slow checks do not pile up.
   */
  CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    boolean isOnlyAttempt = attemptsInProgress.getAndIncrement() == 0;
    if (isOnlyAttempt) {
      forgetFailedReleases(heldRequests);
    }
    return manager
        .renewalWorker()
        .submit(timeout, this::extend)
        .thenCompose(extended ->
            extended && isOnlyAttempt
                ? runChecks(heldRequests)
                : CompletableFuture.completedFuture(
                    extended ? RenewAnswer.RENEWED : RenewAnswer.GONE))
        .whenComplete((answer, failure) -> attemptsInProgress.decrementAndGet())
        .thenCompose(answer ->
            answer == RenewAnswer.RENEWED
                ? awaitReclaims().thenApply(done -> answer)
                : CompletableFuture.completedFuture(answer));
  }

  private boolean extend(Tables tables) throws SQLException {
    Promotions promotions = manager.promotions();
    // The check restores a session that a promoted standby lacked or had as expired.
    boolean extended =
        SessionManager.changeSession(
            tables,
            table ->
                renewIn(table, promotions.primary()) || renewIn(table, promotions.check(tables)));
    if (!extended) {
      // On a lagging replica, the update could also match nothing.
      tables.requireWritable();
    }
    return extended;
  }

  private boolean renewIn(SessionTable table, Primary primary) throws SQLException {
    boolean renewed = table.renew(session.id(), session.ttl(), primary.server());
    if (renewed) {
      promoted = primary.pauseEnd() == 0 ? null : primary;
    }
    return renewed;
  }

  /**
   * A pause outlasts only the renewals of the former primary. One by its successor would keep a
   * lease valid beyond the pause, so it counts only once that server has all grants.
   */
  private CompletableFuture<Void> awaitReclaims() {
    Primary primary = promoted;
    if (primary == null) {
      return CompletableFuture.completedFuture(null);
    }
    Reclaims current = reclaims;
    if (current == null
        || !current.primary.equals(primary)
        || current.done.isCompletedExceptionally()) {
      current = new Reclaims(primary, manager.committer().confirmGrants(session, primary.server()));
      reclaims = current;
    }
    return Futures.within(
        current.done,
        manager.scheduler(),
        timeout.toNanos(),
        () -> manager.promotions().report().failure(""));
  }

  /**
   * Verifies held locks and reads revocations. The renewal succeeds even if this fails, for example
   * while the resource table is locked.
   */
  private CompletionStage<RenewAnswer> runChecks(List<Known> heldRequests) {
    return manager
        .renewalWorker()
        .submit(timeout, tables -> check(tables, heldRequests))
        .exceptionally(this::onChecksFailed);
  }

  private RenewAnswer check(Tables tables, List<Known> heldRequests) throws SQLException {
    detectServerChange(tables);
    try {
      verify(tables, heldRequests);
    } catch (SQLException error) {
      if (DatabaseFailure.isMissingTable(error)) {
        // Keeps the connection: a new one would need both tables, and renewals need only their own.
        return onChecksFailed(error);
      }
      throw error;
    }
    manager.sweepIfDue();
    checksAreFailing.set(false);
    return RenewAnswer.RENEWED;
  }

  /** Warns once until the checks succeed again. */
  private RenewAnswer onChecksFailed(Throwable failure) {
    boolean warn = !session.events().hasEnded() && !checksAreFailing.getAndSet(true);
    LOGGER.log(
        warn ? Level.WARNING : Level.DEBUG,
        "Session {0} was renewed, but its locks and revocations could not be read: {1}",
        session.id(),
        Futures.cause(failure).getMessage());
    return RenewAnswer.RENEWED;
  }

  /**
   * Reports missing locks and pending revocations. A row can have a megabyte of waiters, so it is
   * read in full only if the holder is not in its first lines (its head).
   */
  private void verify(Tables tables, List<Known> heldRequests) throws SQLException {
    RowKey revocations = RowKey.revocationsOf(session.id());
    Snapshot heads = tables.reader().readHeads(keysOf(heldRequests, revocations));
    List<Known> notInHeads = missingFrom(heads, heldRequests);
    if (notInHeads.isEmpty() && rowOrAbsent(heads, revocations).state().length == 0) {
      return;
    }
    Snapshot whole = tables.reader().read(keysOf(notInHeads, revocations), List.of(), List.of());
    Set<RequestId> missing =
        missingFrom(whole, notInHeads).stream().map(Known::id).collect(Collectors.toSet());
    if (manager.promotions().report().isPaused()) {
      // The committer reclaims them, or reports their loss.
      notInHeads.forEach(request -> manager.committer().refresh(RowKey.of(request.resource())));
    } else if (!missing.isEmpty()) {
      session.events().onMissing(missing);
    }
    RevocationRules.pending(rowOrAbsent(whole, revocations)).forEach(session.events()::onRevoked);
  }

  private static Set<RowKey> keysOf(List<Known> requests, RowKey other) {
    Set<RowKey> keys = new HashSet<>(Set.of(other));
    requests.forEach(request -> keys.add(RowKey.of(request.resource())));
    return keys;
  }

  private List<Known> missingFrom(Snapshot snapshot, List<Known> heldRequests) {
    return heldRequests.stream()
        .filter(request -> !isHeld(snapshot, request) && !releasing.containsKey(request.id()))
        .toList();
  }

  private static boolean isHeld(Snapshot snapshot, Known request) {
    return rowOrAbsent(snapshot, RowKey.of(request.resource())).entries().stream()
        .anyMatch(entry -> entry.granted() && entry.id().equals(request.id()));
  }

  /** Treats an unreadable row as absent, so that it cannot make the renewal fail. */
  private static Row rowOrAbsent(Snapshot snapshot, RowKey key) {
    try {
      return snapshot.row(key);
    } catch (RefusedChangeException overwritten) {
      return Row.absent(key);
    }
  }

  /**
   * Refreshes the cached rows after a reconnect, because the connection for lock calls is then
   * probably broken too, and notifications may have been missed. If the server process or a table
   * has changed, committed writes may be lost, so this also starts a {@link Reconciler}.
   */
  private void detectServerChange(Tables tables) throws SQLException {
    long startNanos = manager.time().nanos();
    String current = tables.serverIdentity();
    int currentGeneration = manager.renewalWorker().connection().generation();
    boolean otherServer = !current.equals(serverIdentity);
    if (otherServer || currentGeneration != generation) {
      manager.committer().refreshAll(current, manager.time().nanos() - startNanos);
    }
    if (otherServer) {
      var _ = manager.promotions().check(tables);
      manager.reconcile(session);
    }
    serverIdentity = current;
    generation = currentGeneration;
  }
}
