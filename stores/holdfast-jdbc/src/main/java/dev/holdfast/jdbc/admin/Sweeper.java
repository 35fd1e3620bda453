package dev.holdfast.jdbc.admin;

import static java.util.concurrent.TimeUnit.MINUTES;

import dev.holdfast.jdbc.commit.Change;
import dev.holdfast.jdbc.commit.Change.Mode;
import dev.holdfast.jdbc.commit.Committer;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.state.SweepCursor;
import dev.holdfast.jdbc.table.RowReader;
import dev.holdfast.jdbc.table.RowReader.Summary;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Deletes unused rows and expired sessions. Once a minute, it scans the next pages of the resource
 * table. Each sweep scans more rows than this client has created since the last one, and keeps
 * going while most rows of a page can be deleted. Thread-safe; the cursor is confined to the one
 * running sweep.
 */
public final class Sweeper {

  private static final long INTERVAL_NANOS = MINUTES.toNanos(1);

  /**
   * The minimum age of a row to delete. A delayed write could recreate a deleted row, so this far
   * exceeds the deadline for delayed writes.
   */
  private static final long AGE_MICROS_MIN = MINUTES.toMicros(10);

  private static final int SCANNED_PER_CREATED_ROW = 4;
  private static final byte[] START = {};

  /**
   * A scanned page.
   *
   * @param oldInUse the old rows whose state is not empty
   */
  private record Page(int size, int deleted, List<RowKey> oldInUse) {}

  private final Worker worker;
  private final Committer committer;
  private final TimeSource time;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile long dueNanos;
  private volatile byte[] cursor = START;

  public Sweeper(Worker worker, Committer committer, TimeSource time) {
    this.worker = worker;
    this.committer = committer;
    this.time = time;
    dueNanos = time.nanos();
  }

  /** Starts a sweep in the background, unless one is running or has ended recently. */
  public void runIfDue() {
    if (time.nanos() - dueNanos < 0 || !running.compareAndSet(false, true)) {
      return;
    }
    var _ = worker.submit(Sweeper::reapSessions);
    long pages =
        1 + committer.takeCreatedRowCount() * SCANNED_PER_CREATED_ROW / RowReader.PAGE_SIZE;
    var unusedStart =
        committer
            .submit(
                new Change<>(RowKey.SWEEP, /* session= */ null, Mode.READ_ONLY, SweepCursor::get))
            .whenComplete((stored, failure) -> {
              cursor = stored == null ? START : stored;
              sweep(pages);
            });
  }

  private static int reapSessions(Tables tables) throws SQLException {
    List<String> expired = tables.sessions().expired(RowReader.PAGE_SIZE);
    if (!expired.isEmpty()) {
      tables.sessions().reap(expired);
    }
    return expired.size();
  }

  /** Each page is a separate task, so that lock calls can run between pages. */
  private void sweep(long pagesLeft) {
    var _ =
        worker
            .submit(this::deleteUnused)
            .thenCompose(this::cleanUp)
            .whenComplete((mostlyDeleted, failure) -> {
              if (failure == null && cursor.length > 0 && (mostlyDeleted || pagesLeft > 1)) {
                sweep(mostlyDeleted ? pagesLeft : pagesLeft - 1);
              } else {
                finish();
              }
            });
  }

  private void finish() {
    byte[] last = cursor;
    var _ =
        committer.submit(
            new Change<>(
                RowKey.SWEEP,
                /* session= */ null,
                Mode.NEEDS_SERVER_TIME,
                row -> SweepCursor.set(row, last)));
    dueNanos = time.nanos() + INTERVAL_NANOS;
    running.set(false);
  }

  private Page deleteUnused(Tables tables) throws SQLException {
    List<Summary> rows = tables.reader().scan(cursor, "");
    cursor = rows.size() < RowReader.PAGE_SIZE ? START : rows.get(rows.size() - 1).name();
    List<byte[]> unused = new ArrayList<>();
    List<RowKey> inUse = new ArrayList<>();
    for (Summary row : rows) {
      Optional<RowKey> key = RowKey.parse(row.name());
      if (row.age() > AGE_MICROS_MIN && key.isPresent()) {
        if (row.size() == 0) {
          unused.add(row.name());
        } else {
          inUse.add(key.get());
        }
      }
    }
    int deleted = unused.isEmpty() ? 0 : tables.writer().deleteUnused(unused, AGE_MICROS_MIN);
    return new Page(rows.size(), deleted, inUse);
  }

  /**
   * Removes ended entries, so that a later sweep can delete their rows.
   *
   * @return whether most of the page was deleted or changed
   */
  private CompletableFuture<Boolean> cleanUp(Page page) {
    AtomicInteger swept = new AtomicInteger(page.deleted());
    return Futures.forEach(
            page.oldInUse(),
            key ->
                committer
                    .submit(Change.cleanup(key))
                    .exceptionally(failure -> false)
                    .thenAccept(changed -> swept.addAndGet(changed ? 1 : 0)))
        .thenApply(done -> 2 * swept.get() > page.size());
  }
}
