package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.promotion.Primary;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.TimeSource;
import java.util.Map;

/**
 * The connection and client state that the steps of one {@link GroupCommit} share. Confined to the
 * {@link Committer}'s thread.
 *
 * @param generation the connection's generation
 * @param listening whether the client receives notifications
 * @param primary the server that the client has last checked for a promotion
 */
record CommitContext(
    Tables tables,
    String clientId,
    int generation,
    Map<String, LocalSession> sessions,
    ServerClock clock,
    TimeSource time,
    boolean listening,
    Primary primary) {

  /** Caches a version that was read or written, and delivers its events. */
  void onCommitted(TrackedRow row, Row committed, long now) {
    Row previous = row.committed;
    row.committed = committed;
    row.generation = generation;
    row.outdated = false;
    if (committed.version() != previous.version()) {
      row.changedNanos = time.nanos();
      // Another client could write the row, unless it was merely read for the first time.
      row.blocked &= !previous.exists();
    }
    clock.onVersion(committed.version());
    row.localRequests.onCommitted(
        previous, committed, row.inDoubt, now, listening, primary.isPausedAt(now));
  }
}
