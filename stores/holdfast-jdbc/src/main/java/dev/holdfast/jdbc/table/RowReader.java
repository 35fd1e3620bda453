package dev.holdfast.jdbc.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Snapshot.StoredRow;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads rows of the resource table, and the sessions that they name. */
public final class RowReader {

  /**
   * The summary of a row in a scan.
   *
   * @param name the stored key
   * @param size the length of its state
   * @param age the microseconds since its last write
   * @param matches whether its state contains the searched text
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared or modified.
  public record Summary(byte[] name, int size, long age, boolean matches) {}

  /** The maximum number of rows in a page of a scan. */
  public static final int PAGE_SIZE = 500;

  /** The rows that one statement may pass over, which bounds how long it delays lock calls. */
  private static final int RANGE_SIZE = 20_000;

  private static final int HEAD_BYTES = 4096;
  private static final int SESSIONS_PER_STATEMENT_MAX = 1024;
  private static final byte[] NO_KEY = {};

  // The first column of a snapshot's result, which says what the other columns contain.
  private static final int RESOURCE = 0;
  private static final int SESSION = 1;
  private static final int SERVER = 2;

  /** In place of the server's number. */
  private static final long REPLICA = -1;

  private record Server(long clock, long number) {}

  private final Sql sql;
  private final Dialect dialect;
  private final TableNames names;

  RowReader(Sql sql, Dialect dialect, TableNames names) {
    this.sql = sql;
    this.dialect = dialect;
    this.names = names;
  }

  /**
   * Reads rows and sessions in one statement.
   *
   * @param cachedVersions for each key in order, the version that the caller has cached; the state
   *     of a row that still has this version is not sent. Empty if nothing is cached
   * @throws UnusableDatabaseException if a replica responds, on which a live session may be absent
   */
  public Snapshot read(
      Collection<RowKey> keys, List<Long> cachedVersions, Collection<String> sessions)
      throws SQLException {
    List<byte[]> rowKeys = padded(keys);
    List<Object> versionByKey = new ArrayList<>();
    for (int i = 0; i < rowKeys.size() && !cachedVersions.isEmpty(); i++) {
      versionByKey.add(rowKeys.get(i));
      versionByKey.add(i < cachedVersions.size() ? cachedVersions.get(i) : 0L);
    }
    String state =
        cachedVersions.isEmpty()
            ? "state"
            : "CASE WHEN version = CASE name"
                + " WHEN ? THEN ?".repeat(rowKeys.size())
                + " END THEN NULL ELSE state END";
    return select(state, versionByKey, rowKeys, sessions);
  }

  /** Reads only the first lines of each row's state. A lock's holders precede its waiters. */
  public Snapshot readHeads(Collection<RowKey> keys) throws SQLException {
    Snapshot heads =
        select("substr(state, 1, " + HEAD_BYTES + ")", List.of(), padded(keys), List.of());
    heads.rows().replaceAll((key, row) -> row.withoutPartialLine());
    return heads;
  }

  private static List<byte[]> padded(Collection<RowKey> keys) {
    return Sql.padded(keys.stream().map(RowKey::bytes).toList(), NO_KEY);
  }

  private Snapshot select(
      String state, List<Object> stateParameters, List<byte[]> rowKeys, Collection<String> sessions)
      throws SQLException {
    List<byte[]> ids = Sql.padded(sessions.stream().map(SessionTable::bytes).toList(), NO_KEY);
    String text =
        ("SELECT " + RESOURCE + ", name, version, fence, " + state)
            + (" FROM " + dialect.rowsNamed(names.resource(), rowKeys))
            + (" UNION ALL SELECT " + SESSION + ", id, expires, 0, NULL")
            + (" FROM " + names.session() + " WHERE id IN " + Sql.placeholders(ids))
            + (" UNION ALL SELECT " + SERVER + ", NULL, ")
            + (dialect.clock + ", CASE WHEN " + dialect.isReplica + " = 1 THEN " + REPLICA)
            + (" ELSE " + dialect.serverNumber + " END, NULL");
    Map<RowKey, StoredRow> rows = new HashMap<>();
    Map<String, Long> expiries = new HashMap<>();
    sessions.forEach(session -> expiries.put(session, 0L));
    Server server =
        sql
            .query(text, result -> collect(result, rows, expiries), stateParameters, rowKeys, ids)
            .stream()
            .flatMap(Optional::stream)
            .findAny()
            .orElseThrow();
    return new Snapshot(rows, expiries, server.clock(), server.number());
  }

  /** Adds a result row to its map, or returns it if it describes the server. */
  private static Optional<Server> collect(
      ResultSet result, Map<RowKey, StoredRow> rows, Map<String, Long> expiries)
      throws SQLException {
    int type = result.getInt(1);
    if (type == RESOURCE) {
      StoredRow row = new StoredRow(result.getLong(3), result.getLong(4), result.getBytes(5));
      RowKey.parse(result.getBytes(2)).ifPresent(key -> rows.put(key, row));
    } else if (type == SESSION) {
      expiries.put(new String(result.getBytes(2), UTF_8), result.getLong(3));
    } else if (result.getLong(4) == REPLICA) {
      throw UnusableDatabaseException.replica();
    }
    return type == SERVER
        ? Optional.of(new Server(result.getLong(3), result.getLong(4)))
        : Optional.empty();
  }

  /**
   * Adds the sessions that the rows name and the map lacks. They are read after the rows, so a
   * session that has just been opened never looks absent. The floor is read after or with them,
   * because a holder may have raised it just before its session ended.
   */
  public void addSessions(Collection<Row> rows, Map<String, Long> expiries) throws SQLException {
    Set<String> missing = new HashSet<>();
    for (Row row : rows) {
      for (Entry entry : row.entries()) {
        if (!expiries.containsKey(entry.session())) {
          missing.add(entry.session());
        }
      }
    }
    List<String> ids = new ArrayList<>(missing);
    if (!ids.isEmpty()) {
      ids.add(SessionTable.FLOOR_ID);
    }
    for (int from = 0; from < ids.size(); from += SESSIONS_PER_STATEMENT_MAX) {
      int to = Math.min(ids.size(), from + SESSIONS_PER_STATEMENT_MAX);
      expiries.putAll(read(List.of(), List.of(), ids.subList(from, to)).sessionExpiries());
    }
  }

  boolean isEmpty() throws SQLException {
    return sql.query("SELECT 1 FROM " + names.resource() + " LIMIT 1", row -> true).isEmpty();
  }

  /** Summarizes the next {@link #PAGE_SIZE} rows in key order. */
  public List<Summary> scan(byte[] afterName, String searchedText) throws SQLException {
    return summarize(searchedText, "name > ?", List.of(afterName));
  }

  /** Returns the key that is {@link #RANGE_SIZE} rows after another; empty if fewer rows follow. */
  public Optional<byte[]> endOfRange(byte[] afterName) throws SQLException {
    return sql
        .query(
            "SELECT name FROM %s WHERE name > ? ORDER BY name LIMIT 1 OFFSET %s"
                .formatted(names.resource(), RANGE_SIZE - 1),
            row -> row.getBytes(1),
            afterName)
        .stream()
        .findFirst();
  }

  /** Returns the highest version after one key and up to another, if given; 0 without a row. */
  public long highestVersion(byte[] afterName, Optional<byte[]> lastName) throws SQLException {
    return sql.query(
            ("SELECT max(version) FROM " + names.resource() + " WHERE name > ?")
                + (lastName.isEmpty() ? "" : " AND name <= ?"),
            row -> row.getLong(1),
            afterName,
            lastName.stream().toList())
        .get(0);
  }

  /** Like {@link #scan}, but skips unused rows, and stops at the given key if there is one. */
  public List<Summary> scanUsed(byte[] afterName, Optional<byte[]> lastName) throws SQLException {
    String used = "length(state) > 0 AND name > ?";
    return lastName.isEmpty()
        ? summarize("", used, List.of(afterName))
        : summarize("", used + " AND name <= ?", List.of(afterName, lastName.get()));
  }

  private List<Summary> summarize(String searchedText, String condition, List<byte[]> keys)
      throws SQLException {
    return sql.query(
        "SELECT name, length(state), %s - version, POSITION(? IN state) FROM %s WHERE %s ORDER BY name LIMIT %s"
            .formatted(dialect.clock, names.resource(), condition, PAGE_SIZE),
        row -> new Summary(row.getBytes(1), row.getInt(2), row.getLong(3), row.getInt(4) > 0),
        searchedText.getBytes(UTF_8),
        keys);
  }
}
