package dev.holdfast.jdbc.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The statements on the session table.
 *
 * <p>A session is dead only once its row is absent. A read may show it as expired while a renewal
 * is committing, but a conditional DELETE waits for that renewal and then matches nothing. Ids are
 * never reused, so absence is permanent.
 *
 * <p>Some rows are not sessions: {@link #FLOOR_ID} stores the floor that sequences must exceed, and
 * {@link PrimaryRows} reveal a promotion. After one, a session that the standby lacks is inserted
 * again.
 */
public final class SessionTable {

  /** The row of the floor. No session has this id. */
  public static final String FLOOR_ID = "floor";

  /**
   * The floor's row expires this long after the clock has passed the floor, and any client then
   * deletes it. That far exceeds the time by which a new sequence can lag behind the clock.
   */
  private static final long FLOOR_KEPT_MICROS = MINUTES.toMicros(10);

  private static final Pattern ID_WITH_TTL = Pattern.compile("\\w+-\\d+-(\\d{1,12})");

  private final Tables tables;
  private final Sql sql;
  private final Dialect dialect;
  private final String table;
  private final String clock;
  private final String settings;

  SessionTable(Tables tables) {
    this.tables = tables;
    this.sql = tables.sql();
    this.dialect = tables.dialect();
    this.table = tables.names().session();
    this.clock = dialect.clock;
    this.settings = dialect.writeSettings(false);
  }

  static byte[] bytes(String id) {
    return id.getBytes(UTF_8);
  }

  /** Returns the id of a client's session. Its TTL tells others how long to pause for it. */
  public static String newId(String clientId, long number, Duration ttl) {
    return clientId + "-" + number + "-" + ttl.plusNanos(999_999).toMillis();
  }

  /** Returns zero for the ids of release 0.9.0. */
  public static Duration ttlOf(String id) {
    Matcher ttl = ID_WITH_TTL.matcher(id);
    return ttl.matches() ? Duration.ofMillis(Long.parseLong(ttl.group(1))) : Duration.ZERO;
  }

  /** Lists the sessions, including expired ones. Only their ids have a hyphen. */
  public List<String> ids() throws SQLException {
    return sql.query("SELECT id FROM " + table, row -> new String(row.getBytes(1), UTF_8)).stream()
        .filter(id -> id.contains("-"))
        .toList();
  }

  /** Makes all sessions last at least this long, including those that have expired. */
  public void extendAll(Duration duration) throws SQLException {
    sql.update(
        "UPDATE %s SET expires = GREATEST(expires, %s + ?) WHERE id < ? AND POSITION(? IN id) > 0 AND %s"
            .formatted(dialect.keyed(table), clock, settings),
        micros(duration),
        // With sql_safe_updates, MariaDB and MySQL need a range of keys.
        bytes("g"),
        bytes("-"));
  }

  /** Fails without the primary key, which PostgreSQL restores only after the other sessions. */
  public void insert(String id, Duration ttl) throws SQLException {
    insert(id, clock + " + ?", micros(ttl));
  }

  /** Inserts a row whose expiry is an expression with one parameter. */
  void insert(String id, String expiry, long parameter) throws SQLException {
    String requireKey =
        dialect == Dialect.MYSQL ? "AND NOT " + hasRow("") : "ON CONFLICT (id) DO NOTHING";
    sql.update(
        "INSERT INTO %s (id, expires) SELECT ?, %s FROM (SELECT 1) one WHERE %s %s"
            .formatted(table, expiry, settings, requireKey),
        bytes(id),
        parameter);
  }

  /** A condition that also fails on InnoDB without the primary key. The id must be a constant. */
  private String hasRow(String id) {
    return "EXISTS (SELECT 1 FROM %s WHERE s.id = '%s')".formatted(dialect.keyed(table + " s"), id);
  }

  /**
   * Extends an unexpired session on the server with this number; returns false if there is none, or
   * another server answers. The expiry always changes, because some drivers count only modified
   * rows.
   */
  public boolean renew(String id, Duration ttl, long server) throws SQLException {
    return sql.update(
            "UPDATE %1$s SET expires = GREATEST(expires + 1, %2$s + ?) WHERE id = ? AND expires > %2$s AND %3$s = ? AND %4$s"
                .formatted(table, clock, dialect.serverNumber, settings),
            micros(ttl),
            bytes(id),
            server)
        == 1;
  }

  private static long micros(Duration ttl) {
    return MICROSECONDS.convert(ttl) + 1;
  }

  /** Returns the floor, given expiries that were read with {@link #FLOOR_ID}; 0 for none. */
  public static long floorIn(Map<String, Long> expiries) {
    return Math.max(0, expiries.getOrDefault(FLOOR_ID, 0L) - FLOOR_KEPT_MICROS);
  }

  static long expiryOfFloor(long floor) {
    return floor + FLOOR_KEPT_MICROS;
  }

  /**
   * Raises the floor, unless the clock has long passed it.
   *
   * @return false if the row was locked or may be about to be restored, so that the call must be
   *     repeated
   */
  public boolean raiseFloor(long floor) throws SQLException {
    ReloadGate gate = tables.gates().floor();
    try {
      if (dialect == Dialect.MYSQL && !gate.isOpen()) {
        if (upsertFloor(floor, hasRow(FLOOR_ID))) {
          return true;
        }
        Snapshot stored = tables.reader().read(List.of(), List.of(), List.of(FLOOR_ID));
        long storedFloor = floorIn(stored.sessionExpiries());
        if (storedFloor == 0) {
          gate.onRowsAbsent(tables, table);
        }
        return storedFloor >= floor || expiryOfFloor(floor) <= stored.clock();
      }
      gate.expectRows(
          upsertFloor(floor, dialect == Dialect.MYSQL ? "NOT " + hasRow("") : settings));
      return true;
    } catch (SQLException error) {
      if (!Dialect.isContention(error)) {
        throw error;
      }
      return false;
    }
  }

  private boolean upsertFloor(long floor, String condition) throws SQLException {
    String orUpdate =
        dialect == Dialect.MYSQL ? "ON DUPLICATE KEY UPDATE" : "ON CONFLICT (id) DO UPDATE SET";
    long expiry = expiryOfFloor(floor);
    return sql.update(
            ("INSERT INTO %1$s (id, expires) SELECT ?, ? FROM (SELECT 1) one WHERE ? > %2$s AND %3$s"
                    + " %4$s expires = GREATEST(%1$s.expires, ?)")
                .formatted(table, clock, condition, orUpdate),
            bytes(FLOOR_ID),
            expiry,
            expiry,
            expiry)
        > 0;
  }

  /** Deletes a session; returns whether it existed. */
  public boolean delete(String id) throws SQLException {
    return sql.update("DELETE FROM %s WHERE id = ? AND %s".formatted(table, settings), bytes(id))
        == 1;
  }

  /**
   * Deletes the given sessions if they have expired. Does nothing if one of their rows is locked.
   */
  public void reap(Collection<String> ids) throws SQLException {
    List<byte[]> keys = Sql.padded(ids.stream().map(SessionTable::bytes).toList(), new byte[0]);
    try {
      sql.update(
          "DELETE FROM %s WHERE id IN %s AND expires <= %s AND %s"
              .formatted(table, Sql.placeholders(keys), clock, settings),
          keys);
    } catch (SQLException error) {
      if (!Dialect.isContention(error)) {
        throw error;
      }
    }
  }

  public List<String> expired(int limit) throws SQLException {
    return sql.query(
        "SELECT id FROM %s WHERE expires <= %s LIMIT ?".formatted(table, clock),
        row -> new String(row.getBytes(1), UTF_8),
        limit);
  }
}
