package dev.holdfast.jdbc.session;

import dev.holdfast.jdbc.commit.LocalSession;
import dev.holdfast.jdbc.state.RefusedChangeException;
import dev.holdfast.jdbc.state.RevocationRules;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Snapshot;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Renews one session, on a connection that no lock traffic can delay. Each renewal also verifies
 * held locks, delivers revocations and detects a change of server. Thread-safe.
 */
final class Renewer {

  private final Sessions client;
  private final LocalSession session;
  private final Duration timeout;
  private final AtomicInteger attemptsInProgress = new AtomicInteger();

  /** The requests whose release is unconfirmed, and which may therefore be absent. */
  private final Set<RequestId> releasing = ConcurrentHashMap.newKeySet();

  /** The server and connection of the last renewal. Confined to the renewal thread. */
  private String server;

  Renewer(Sessions client, LocalSession session, String server) {
    this.client = client;
    this.session = session;
    this.server = server;
    Duration sixth = session.ttl().dividedBy(6);
    timeout = sixth.compareTo(client.options().timeout()) < 0 ? sixth : client.options().timeout();
  }

  void onReleaseStarted(RequestId id) {
    releasing.add(id);
  }

  void onReleaseConfirmed(RequestId id) {
    releasing.remove(id);
  }

  /** An attempt that overlaps another skips the checks, so that slow checks do not add up. */
  CompletionStage<RenewAnswer> renew(List<Known> held) {
    boolean alone = attemptsInProgress.getAndIncrement() == 0;
    return client
        .renewals()
        .submit(timeout, this::extend)
        .thenCompose(
            extended ->
                extended && alone
                    ? runChecks(held)
                    : CompletableFuture.completedFuture(
                        extended ? RenewAnswer.RENEWED : RenewAnswer.GONE))
        .whenComplete((answer, failure) -> attemptsInProgress.decrementAndGet());
  }

  private boolean extend(Tables tables) throws SQLException {
    boolean extended = tables.sessions().renew(session.id(), session.ttl());
    if (!extended) {
      // On a lagging replica, the update could also match nothing.
      tables.requireWritable();
    }
    return extended;
  }

  /** The renewal counts even if these fail, for example while the resource table is locked. */
  private CompletionStage<RenewAnswer> runChecks(List<Known> held) {
    return client
        .renewals()
        .submit(
            timeout,
            tables -> {
              detectServerChange(tables);
              verify(tables, held);
              client.onRenewed();
              return RenewAnswer.RENEWED;
            })
        .exceptionally(failure -> RenewAnswer.RENEWED);
  }

  private void verify(Tables tables, List<Known> held) throws SQLException {
    RowKey revocations = RowKey.revocationsOf(session.id());
    Set<RowKey> keys = new HashSet<>(Set.of(revocations));
    held.forEach(request -> keys.add(RowKey.of(request.resource())));
    Snapshot snapshot = tables.reader().read(keys, List.of(), List.of());
    Set<RequestId> missing = new HashSet<>();
    for (Known request : held) {
      if (!isHeld(snapshot, request) && !releasing.contains(request.id())) {
        missing.add(request.id());
      }
    }
    if (!missing.isEmpty()) {
      session.events().onMissing(missing);
    }
    RevocationRules.pending(rowOrAbsent(snapshot, revocations))
        .forEach(session.events()::onRevoked);
  }

  private static boolean isHeld(Snapshot snapshot, Known request) {
    return rowOrAbsent(snapshot, RowKey.of(request.resource())).entries().stream()
        .anyMatch(entry -> entry.granted() && entry.id().equals(request.id()));
  }

  /** An unreadable row must not cost the session. */
  private static Row rowOrAbsent(Snapshot snapshot, RowKey key) {
    try {
      return snapshot.row(key);
    } catch (RefusedChangeException overwritten) {
      return Row.absent(key);
    }
  }

  /** A new connection counts as a change, since PostgreSQL keeps its identity in crash recovery. */
  private void detectServerChange(Tables tables) throws SQLException {
    String current = client.serverOf(tables);
    if (!current.equals(server)) {
      server = current;
      client.reconcile(session);
    }
  }
}
