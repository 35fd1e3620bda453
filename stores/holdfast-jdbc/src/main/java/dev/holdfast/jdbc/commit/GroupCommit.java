package dev.holdfast.jdbc.commit;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.jdbc.commit.Change.Mode;
import dev.holdfast.jdbc.state.LockRules;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.WriteTurns;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One attempt to execute the pending calls of several rows. It reads the rows, applies each call's
 * {@link Change} to a {@link MutableRow}, and writes the changed rows together. Each write is a
 * compare-and-set on the row's version, so the changes of a row are serialized. After a conflict, a
 * row's calls stay pending for the next attempt.
 *
 * <p>{@link Contention} keeps a client from losing every attempt.
 *
 * <p>Confined to the {@link Committer}'s thread.
 */
final class GroupCommit {

  /** Other clients are about as unlikely to change a row in this time as during a read. */
  private static final long RECENT_NANOS = MILLISECONDS.toNanos(1);

  private final CommitContext context;
  private final ServerClock clock;
  private final GroupWrite writes;

  GroupCommit(CommitContext context, Contention contention) {
    this.context = context;
    clock = context.clock();
    writes = new GroupWrite(context, contention);
  }

  /** Returns the number of rows that it tried to insert. */
  long run(List<TrackedRow> rows) throws SQLException {
    long startNanos = context.time().nanos();

    List<TrackedRow> toRead = new ArrayList<>();
    for (TrackedRow row : rows) {
      if (!prepareWriteFromCache(row)) {
        toRead.add(row);
      }
    }
    if (!toRead.isEmpty()) {
      readAndPrepareWrites(toRead);
      writes.verifyAssumedFloor();
    }
    return writes.run(startNanos);
  }

  /**
   * Applies the calls to the cached row, without reading it, if that row has no deadlines and its
   * sessions are known. The write then verifies the row's version, the floor, and that this
   * client's session is alive. A result must never rely on the cache alone, so this returns false,
   * and the row is read, if there is nothing to write.
   */
  private boolean prepareWriteFromCache(TrackedRow row) {
    if (context.sessions().size() != 1
        || row.calls.isEmpty()
        || row.outdated
        || row.inDoubt
        || row.generation != context.generation()
        || !clock.hasRecentReading(context.generation())) {
      return false;
    }
    LocalSession session = context.sessions().values().iterator().next();
    String id = session.id();
    long now = clock.estimate();
    if (context.primary().isPausedAt(now)) {
      return false;
    }
    Map<String, Long> expiries = new HashMap<>(recentExpiries(row));
    expiries.put(id, now + MICROSECONDS.convert(session.ttl()));
    if (!row.calls.stream()
            .allMatch(call ->
                (call.change.mode() == Mode.MAY_USE_CACHE || call.change.mode() == Mode.RELEASE)
                    && id.equals(call.change.session()))
        || !row.committed.entries().stream()
            .allMatch(e ->
                expiries.getOrDefault(e.session(), 0L) > now
                    && e.deadline() == 0
                    && e.holdUntil() == 0)) {
      return false;
    }
    MutableRow edited = applyCalls(row, now, expiries);
    if (edited.hasChanged()) {
      row.sessionExpiries = Map.of();
      writes.add(row, edited, now, id);
    }
    return edited.hasChanged();
  }

  /**
   * Lets a request that follows a handoff join the queue before the new holder releases. Assuming
   * that another session is still alive is safe, because that ends none of its entries.
   */
  private Map<String, Long> recentExpiries(TrackedRow row) {
    boolean recent = context.time().nanos() - row.changedNanos < RECENT_NANOS;
    return recent ? row.sessionExpiries : Map.of();
  }

  private void readAndPrepareWrites(List<TrackedRow> rows) throws SQLException {
    GroupRead.Result read = new GroupRead(context).run(rows, /* needsFloor= */ !writes.isEmpty());
    long now = read.now();
    Map<String, Long> expiries = read.sessionExpiries();
    // Read-only calls delete no sessions, so they treat an expired session as ended (expiry 0).
    Map<String, Long> unexpired = new HashMap<>(expiries);
    unexpired.replaceAll((session, expiry) -> expiry <= now ? 0 : expiry);
    for (TrackedRow row : read.rowsWithCalls()) {
      if (row.hasOnlyReleases()) {
        row.sessionExpiries = expiries;
      }
      boolean mayWrite = row.hasCallThatMayWrite();
      MutableRow edited = applyCalls(row, now, mayWrite ? expiries : unexpired);
      List<String> turns = WriteTurns.queue(row.committed, now);
      // A reserved turn ends only with a write, and other clients wait for that.
      boolean mustWrite = row.inDoubt || turns.contains(context.clientId());
      // Once its releases are marked, the client whose turn it is can remove their entries.
      boolean leftToOthers =
          !turns.isEmpty() && row.hasOnlyReleases() && edited.releasedRequests().isEmpty();
      if (mayWrite && (mustWrite || (edited.hasChanged() && !leftToOthers))) {
        writes.add(row, edited, now, null);
      } else {
        row.localRequests.recordResults(edited);
        writes.finish(row, edited);
      }
    }
  }

  private MutableRow applyCalls(TrackedRow row, long now, Map<String, Long> expiries) {
    MutableRow edited = new MutableRow(row.committed, now, expiries, clock.highestVersion());
    edited.applyFloor(clock.floor());
    edited.applyPause(context.primary().isPausedAt(now));
    edited.assumeReleased(row.possiblyReleased);
    if (row.hasCallThatMayWrite() && row.localRequests.needsRepair(row.committed)) {
      row.localRequests.repair(row.committed, edited);
    }
    long nowNanos = context.time().nanos();
    row.calls.forEach(call -> call.attempt(edited, nowNanos));
    if (row.key.hasQueue() && row.hasCallThatMayWrite() && edited.removesReleasedEntry()) {
      // Whatever the calls did, no later write would hand this entry's units on.
      LockRules.grantWaiters(edited);
    }
    return edited;
  }
}
