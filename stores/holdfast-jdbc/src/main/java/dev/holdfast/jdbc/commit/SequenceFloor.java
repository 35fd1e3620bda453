package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.jdbc.table.Snapshot;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.ordered.SharedReads;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Raises the floor that all sequences must exceed, and finds the highest sequence. Thread-safe;
 * statements run on the {@link Committer}'s thread.
 */
public final class SequenceFloor {

  /** The highest version in a range of rows, and the range's last key unless no rows follow. */
  private record Range(long highestVersion, Optional<byte[]> end) {}

  private final Worker worker;
  private final ServerClock clock;
  private final TimeSource time;
  private final Duration timeout;

  /** After a restore, every rejected write asks for the highest sequence. */
  private final SharedReads<Boolean, Long> scans = new SharedReads<>();

  // Guarded by this. All clients write one row, so concurrent raises share the next statement.
  private long requested;
  private @Nullable CompletableFuture<Boolean> nextWrite;

  SequenceFloor(Worker worker, ServerClock clock, TimeSource time, Duration timeout) {
    this.worker = worker;
    this.clock = clock;
    this.time = time;
    this.timeout = timeout;
  }

  /** Completes once the stored floor is at least the given one. */
  public CompletableFuture<Void> raise(long floor) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    raiseUntil(time.nanos() + timeout.toNanos(), floor, result);
    return result;
  }

  /** Each attempt is a separate task, so that lock calls can run between them. */
  private void raiseUntil(long endNanos, long floor, CompletableFuture<Void> result) {
    var _ =
        joinNextWrite(floor)
            .whenComplete((written, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else if (written) {
                result.complete(null);
              } else if (time.nanos() - endNanos < 0) {
                raiseUntil(endNanos, floor, result);
              } else {
                String problem =
                    "other transactions have locked the row of the token floor for %s; holdfast doctor lists such transactions"
                        .formatted(DurationText.of(timeout));
                worker.fail(result, DatabaseFailure.unavailable(problem), "");
              }
            });
  }

  private synchronized CompletableFuture<Boolean> joinNextWrite(long floor) {
    requested = Math.max(requested, floor);
    if (nextWrite == null || nextWrite.isDone()) {
      nextWrite = worker.submit(this::write);
    }
    return nextWrite;
  }

  private boolean write(Tables tables) throws SQLException {
    long floor;
    synchronized (this) {
      floor = requested;
      nextWrite = null;
    }
    boolean written = tables.sessions().raiseFloor(floor);
    if (written) {
      clock.onFloor(floor);
    }
    return written;
  }

  /**
   * Scans the table. A row's version is at least the sequence of its grants, and the clock exceeds
   * the version of every deleted row.
   */
  public CompletableFuture<Long> highestSequence() {
    return scans.read(true, () -> highestAfter(new byte[0], 0));
  }

  /** Each range is a separate task, so that lock calls can run between them. */
  private CompletableFuture<Long> highestAfter(byte[] name, long earlier) {
    return worker
        .submit(tables -> {
          Optional<byte[]> end = tables.reader().endOfRange(name);
          return new Range(Math.max(earlier, tables.reader().highestVersion(name, end)), end);
        })
        .thenCompose(range ->
            range.end().isPresent()
                ? highestAfter(range.end().get(), range.highestVersion())
                : worker.submit(tables -> Math.max(range.highestVersion(), lowerBound(tables))));
  }

  private static long lowerBound(Tables tables) throws SQLException {
    Snapshot snapshot = tables.reader().read(List.of(), List.of(), List.of(SessionTable.FLOOR_ID));
    return Math.max(snapshot.clock(), SessionTable.floorIn(snapshot.sessionExpiries()));
  }
}
