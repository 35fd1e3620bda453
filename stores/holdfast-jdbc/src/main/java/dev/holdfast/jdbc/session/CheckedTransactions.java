package dev.holdfast.jdbc.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.RequestId;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds out, at a release, whether a transaction that has checked the lease still locks its row.
 * The application's connection cannot tell: under JTA, it is closed before the commit. Thread-safe.
 */
public final class CheckedTransactions {

  // InnoDB shows only that a row is locked, so that must outlast another client's write.
  private static final int INNODB_SIGHTINGS = 3;
  private static final long PAUSE_NANOS = MILLISECONDS.toNanos(20);

  private record Released(RowKey key, Checked checked) {}

  private record Checked(long transactionId, CompletableFuture<Boolean> foundOpen) {}

  private final SessionManager manager;
  private final boolean postgresql;

  /** Weak, because a lost request may never be released. Guarded by this. */
  private final Map<RequestId, Checked> byRequest = new WeakHashMap<>();

  /** The releases that the next query on PostgreSQL covers. Guarded by this. */
  private final List<Released> unasked = new ArrayList<>();

  CheckedTransactions(SessionManager manager, Dialect dialect) {
    this.manager = manager;
    this.postgresql = dialect == Dialect.POSTGRESQL;
  }

  /**
   * Records a request's latest checked transaction, whose id matters only on PostgreSQL. The result
   * completes only if the release finds the transaction open.
   */
  public synchronized CompletionStage<?> add(RequestId request, long transactionId) {
    Checked earlier = byRequest.get(request);
    CompletableFuture<Boolean> foundOpen =
        earlier == null ? new CompletableFuture<>() : earlier.foundOpen();
    byRequest.put(request, new Checked(transactionId, foundOpen));
    return foundOpen;
  }

  /** Sends the release at once, so that the client's next request cannot overtake it. */
  <T> CompletableFuture<T> watch(
      RowKey key, RequestId request, Supplier<CompletableFuture<T>> send) {
    Checked checked;
    synchronized (this) {
      checked = byRequest.remove(request);
      if (checked != null && postgresql) {
        unasked.add(new Released(key, checked));
      }
    }
    if (checked == null) {
      return send.get();
    }
    if (postgresql) {
      // The release itself reports a failure of the store.
      var _ = manager.changeWorker().submit(this::askPostgresql);
      return send.get();
    }
    manager.committer().expectRowLock(key);
    CompletableFuture<T> release = send.get();
    watchRow(new Released(key, checked), release, 0);
    return release;
  }

  private boolean askPostgresql(Tables tables) throws SQLException {
    List<Released> batch;
    synchronized (this) {
      batch = List.copyOf(unasked);
      unasked.clear();
    }
    if (!batch.isEmpty()) {
      // FOR UPDATE keeps the query on the primary behind Pgpool-II.
      String query =
          "SELECT id FROM unnest(string_to_array(?, ',')::bigint[]) id WHERE txid_status(id) = 'in progress' FOR UPDATE";
      String ids =
          batch.stream()
              .map(it -> Long.toString(it.checked().transactionId()))
              .collect(Collectors.joining(","));
      Set<Long> open = new HashSet<>(tables.sql().query(query, row -> row.getLong(1), ids));
      batch.stream()
          .filter(it -> open.contains(it.checked().transactionId()))
          .forEach(this::onOpen);
    }
    return true;
  }

  /** Alternates between the timer and the worker until the release ends. Sends no statement. */
  private void watchRow(Released released, CompletableFuture<?> release, int sightings) {
    if (release.isDone()) {
      return;
    }
    if (sightings == INNODB_SIGHTINGS) {
      onOpen(released);
      return;
    }
    Consumer<Boolean> next = blocked -> watchRow(released, release, blocked ? sightings + 1 : 0);
    var _ =
        manager
            .scheduler()
            .schedule(() -> manager.committer().reportBlocked(released.key(), next), PAUSE_NANOS);
  }

  private void onOpen(Released released) {
    manager.warnOnce(
        "The lease of '%s' was closed while a transaction still locked its row after"
            + " JdbcFence.check(), so the release continues in the background. Commit"
            + " before closing the lease: acquire it outside the transaction",
        released.key().name());
    released.checked().foundOpen().complete(true);
  }
}
