package dev.holdfast.jdbc.session;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.commit.Change;
import dev.holdfast.jdbc.commit.LocalSession;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.RowReader;
import dev.holdfast.jdbc.table.RowReader.Summary;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Repeats the releases that a failover or crash may have lost. Their locks would otherwise stay
 * held for as long as the session lives. Scans the table for rows that refer to the session, and
 * removes the entries of requests that this client no longer has. Has no mutable state.
 */
final class Reconciler {

  private static final long RETRY_NANOS = SECONDS.toNanos(1);

  private final SessionManager manager;
  private final Scheduler scheduler;
  private final LocalSession session;
  private final BooleanSupplier superseded;

  /**
   * Prepares a scan.
   *
   * @param superseded whether a later scan has started
   */
  Reconciler(
      SessionManager manager,
      Scheduler scheduler,
      LocalSession session,
      BooleanSupplier superseded) {
    this.manager = manager;
    this.scheduler = scheduler;
    this.session = session;
    this.superseded = superseded;
  }

  /**
   * Scans one page at a time, and retries a page until it succeeds. May be called by any thread.
   */
  void scanFrom(byte[] afterName) {
    if (session.events().hasEnded() || superseded.getAsBoolean()) {
      return;
    }
    var _ =
        manager
            .changeWorker()
            .submit(tables -> tables.reader().scan(afterName, "session=" + session.id()))
            .thenCompose(page -> cleanUp(page).thenApply(done -> page))
            .whenComplete((page, failure) -> {
              if (failure != null) {
                var unusedTimer = scheduler.schedule(() -> scanFrom(afterName), RETRY_NANOS);
              } else if (page.size() == RowReader.PAGE_SIZE) {
                scanFrom(page.get(page.size() - 1).name());
              }
            });
  }

  private CompletableFuture<Void> cleanUp(List<Summary> page) {
    List<RowKey> keys =
        page.stream()
            .filter(Summary::matches)
            .flatMap(row -> RowKey.parse(row.name()).stream())
            .toList();
    return Futures.forEach(
        keys,
        key ->
            manager
                .committer()
                .submit(Change.cleanup(key))
                .exceptionallyCompose(failure ->
                    Futures.cause(failure) instanceof StoreRefusedException
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure)));
  }
}
