package dev.holdfast.jdbc.admin;

import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.jdbc.state.ActivityRules;
import dev.holdfast.jdbc.state.InspectionViews;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.RefusedChangeException;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.RowReader;
import dev.holdfast.jdbc.table.RowReader.Summary;
import dev.holdfast.jdbc.table.Snapshot;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Lists the resources in use, in key order. Never writes. Runs on the committer's thread. */
public final class Lister {

  /** The total state size at which a page ends. */
  private static final int PAGE_BYTES_MAX = 2_000_000;

  private Lister() {}

  /** Returns a page. The cursor is the hexadecimal key of the last row that was scanned. */
  public static ListPage list(Tables tables, NamePattern pattern, String cursor)
      throws SQLException {
    byte[] after = HexFormat.of().parseHex(cursor);
    Optional<byte[]> rangeEnd = tables.reader().endOfRange(after);
    List<Summary> scanned = tables.reader().scanUsed(after, rangeEnd);
    List<RowKey> keys = new ArrayList<>();
    int bytes = 0;
    int count = 0;
    while (count < scanned.size() && bytes < PAGE_BYTES_MAX) {
      Summary row = scanned.get(count++);
      Optional<RowKey> key = RowKey.parse(row.name()).filter(RowKey::isResource);
      if (key.isPresent() && pattern.matches(key.get().name())) {
        keys.add(key.get());
        bytes += row.size();
      }
    }
    boolean rangeComplete = count == scanned.size() && count < RowReader.PAGE_SIZE;
    Optional<byte[]> next = rangeComplete ? rangeEnd : Optional.of(scanned.get(count - 1).name());
    return new ListPage(
        keys.isEmpty() ? List.of() : summarize(tables, keys), next.map(HexFormat.of()::formatHex));
  }

  /**
   * Reads the live sessions' reports. Prefers recent ones, because dead sessions leave theirs to
   * the sweep.
   */
  public static List<String> readActivity(Tables tables, int limit) throws SQLException {
    // Session ids are hexadecimal, so they all sort before "~".
    List<RowKey> keys =
        tables
            .reader()
            .scanUsed(RowKey.activityOf("").bytes(), Optional.of(RowKey.activityOf("~").bytes()))
            .stream()
            .sorted(Comparator.comparingLong(Summary::age))
            .limit(limit)
            .flatMap(row -> RowKey.parse(row.name()).stream())
            .toList();
    if (keys.isEmpty()) {
      return List.of();
    }
    Snapshot snapshot = tables.reader().read(keys, List.of(), List.of());
    List<Row> rows = readableRows(snapshot, keys);
    Map<String, Long> expiries = new HashMap<>();
    tables.reader().addSessions(rows, expiries);
    return rows.stream()
        .flatMap(row -> row.entries().stream())
        .filter(entry -> expiries.getOrDefault(entry.session(), 0L) > snapshot.clock())
        .map(ActivityRules::reportOf)
        .toList();
  }

  private static List<LockSummary> summarize(Tables tables, List<RowKey> keys) throws SQLException {
    Snapshot snapshot = tables.reader().read(keys, List.of(), List.of());
    List<Row> rows = readableRows(snapshot, keys);
    Map<String, Long> expiries = new HashMap<>();
    tables.reader().addSessions(rows, expiries);
    // An expiry of 0 marks a session as ended.
    expiries.replaceAll((session, expiry) -> expiry <= snapshot.clock() ? 0 : expiry);
    return rows.stream()
        .map(row ->
            InspectionViews.of(
                new MutableRow(row, snapshot.clock(), expiries, /* sequenceFloor= */ 0)))
        .filter(LockView::inUse)
        .map(LockSummary::of)
        .toList();
  }

  private static List<Row> readableRows(Snapshot snapshot, List<RowKey> keys) {
    List<Row> rows = new ArrayList<>();
    for (RowKey key : keys) {
      try {
        rows.add(snapshot.row(key));
      } catch (RefusedChangeException unknownFormat) {
        // Inspecting that name reports the error. It must not hide the other resources.
      }
    }
    return rows;
  }
}
