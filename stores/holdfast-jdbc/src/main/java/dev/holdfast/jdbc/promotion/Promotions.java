package dev.holdfast.jdbc.promotion;

import static java.util.Comparator.naturalOrder;

import dev.holdfast.jdbc.table.PrimaryRows;
import dev.holdfast.jdbc.table.PrimaryRows.Reading;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.jdbc.table.Tables;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Notices that a standby was promoted, and pauses grants until every lease that it may lack has
 * been reclaimed or has expired. The standby may lack sessions too, so the pause cannot end early.
 *
 * <p>Thread-safe. Concurrent checks, also of other clients, at most prolong the pause slightly.
 */
public final class Promotions {

  /** How long the former primary may outlive its successor's first client. */
  private static final Duration OVERLAP = Duration.ofSeconds(3);

  private final Duration longestTtl;
  private final Supplier<Collection<String>> ownSessions;
  private final PauseReport report;

  // Written by each check. An outdated value is safe, because the server no longer matches it.
  private volatile Primary primary = Primary.UNCHECKED;

  /**
   * Checks nothing yet.
   *
   * @param longestTtl zero for a client that begins no pause, and only obeys those of others
   * @param ownSessions the ids of the client's open sessions
   */
  public Promotions(
      Duration longestTtl, Supplier<Collection<String>> ownSessions, PauseReport report) {
    this.longestTtl = longestTtl;
    this.ownSessions = ownSessions;
    this.report = report;
  }

  /** Returns the result of the last check. */
  public Primary primary() {
    return primary;
  }

  public PauseReport report() {
    return report;
  }

  /** Checks the server, and begins a pause if it has been promoted since its last use. */
  public Primary check(Tables tables) throws SQLException {
    return check(tables, Duration.ZERO);
  }

  /** Checks the server before a session is opened, whose TTL other instances probably have too. */
  public Primary check(Tables tables, Duration newTtl) throws SQLException {
    Primary before = primary;
    Reading found = tables.primaryRows().read();
    if (!longestTtl.isZero() && found.hasLineage()) {
      found = recordLineage(tables, found, before, newTtl);
    }
    String record = found.lineages().keySet().stream().max(naturalOrder()).orElse("");
    Primary checked = new Primary(found.server(), found.lineage(), record, found.pauseEnd());
    boolean paused = checked.isPausedAt(found.clock());
    if (paused && checked.server() != before.server()) {
      restoreOwnSessions(tables);
    }
    report.onChecked(
        paused ? Duration.of(found.pauseEnd() - found.clock(), ChronoUnit.MICROS) : Duration.ZERO);
    primary = checked;
    return checked;
  }

  private Reading recordLineage(Tables tables, Reading found, Primary before, Duration newTtl)
      throws SQLException {
    PrimaryRows rows = tables.primaryRows();
    boolean knewAnother = !before.equals(Primary.UNCHECKED) && before.lineage() != found.lineage();
    // After a failback, a former primary that has missed everything still has its earlier record.
    List<String> outdated =
        found.lineages().entrySet().stream()
            .filter(row ->
                row.getValue() != found.lineage()
                    || (knewAnother && row.getKey().compareTo(before.record()) < 0))
            .map(Map.Entry::getKey)
            .toList();
    // A standby that lags enough lacks even the first record of its primary.
    boolean promoted = !outdated.isEmpty() || (found.lineages().isEmpty() && knewAnother);
    if (promoted) {
      Duration ttl =
          Collections.max(
              Stream.concat(
                      Stream.of(longestTtl, newTtl),
                      Stream.concat(tables.sessions().ids().stream(), ownSessions.get().stream())
                          .map(SessionTable::ttlOf))
                  .toList());
      // Insert the pause before deleting the outdated rows, so that other clients see one of them.
      rows.insertPause(ttl.plus(OVERLAP));
      // A live session looks expired on a standby that lacks its renewals.
      tables.sessions().extendAll(ttl);
    }
    boolean unrecorded = outdated.size() == found.lineages().size();
    if (unrecorded) {
      rows.insertLineage(found.lineage(), found.clock());
    }
    for (String id : outdated) {
      var _ = tables.sessions().delete(id);
    }
    return promoted || unrecorded ? rows.read() : found;
  }

  /** No grant can have relied on their absence, because the server has made none. */
  private void restoreOwnSessions(Tables tables) throws SQLException {
    List<String> stored = tables.sessions().ids();
    for (String id : ownSessions.get()) {
      try {
        if (!stored.contains(id)) {
          tables.sessions().insert(id, SessionTable.ttlOf(id));
        }
      } catch (SQLException error) {
        // A duplicate key: the client's other connection was first.
        if (!String.valueOf(error.getSQLState()).startsWith("23")) {
          throw error;
        }
      }
    }
  }
}
