package dev.holdfast.spring.boot.sql;

import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.sql.SqlDialect;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Shows that a client is connected to a set of lock tables, even if it has no session. Each
 * connection holds an advisory lock for which nobody waits, and which ends with it. Thread-safe.
 */
final class Presence {

  /** The first half of the key on PostgreSQL: "Hold" in ASCII. */
  private static final int NAMESPACE = 0x486f6c64;

  /** MariaDB and MySQL have no shared locks by name, so a connection takes the first free one. */
  private static final int SLOTS = 64;

  private static final int OWN_CONNECTIONS_MAX = 64;

  private final String tablePrefix;

  /** The server's ids of this client's latest connections. Guarded by this object's monitor. */
  private final Deque<String> own = new ArrayDeque<>();

  Presence(String prefix) {
    tablePrefix = prefix.substring(prefix.indexOf('.') + 1);
  }

  /** Never fails, because locks work without it. */
  void announce(Connection connection, String schema) {
    try {
      String query =
          SqlDialect.require(connection).isInnoDb()
              ? "SELECT CONNECTION_ID(), CASE %s END AS slot"
                  .formatted(forEachSlot("WHEN GET_LOCK(%s, 0) THEN 1", " ", schema))
              : "SELECT pg_backend_pid(), pg_try_advisory_lock_shared(%s, %s) WHERE pg_backend_pid() = %s"
                  .formatted(NAMESPACE, key(schema), announcedPid(connection));
      new Sql(connection).query(query, row -> row.getString(1)).forEach(this::remember);
    } catch (SQLException refused) {
      System.getLogger(Presence.class.getName())
          .log(Level.DEBUG, "Cannot take an advisory lock: SQLState {0}", refused.getSQLState());
    }
  }

  /**
   * A pooler announces a process id of its own. No lock is taken then, because it would outlast the
   * client on a server connection that others share.
   */
  private static int announcedPid(Connection connection) throws SQLException {
    try {
      Class<?> driver = Class.forName("org.postgresql.PGConnection");
      return (int) driver.getMethod("getBackendPID").invoke(connection.unwrap(driver));
    } catch (ReflectiveOperationException anotherDriver) {
      return 0;
    }
  }

  boolean showsOthers(Connection connection, String schema) throws SQLException {
    String query =
        SqlDialect.require(connection).isInnoDb()
            ? "SELECT id FROM (%s) slots WHERE id IS NOT NULL"
                .formatted(forEachSlot("SELECT IS_USED_LOCK(%s) AS id", " UNION ", schema))
            : "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND classid = %s AND objid = %s"
                .formatted(NAMESPACE, key(schema));
    List<String> holders = new Sql(connection).query(query, row -> row.getString(1));
    synchronized (this) {
      return !own.containsAll(holders);
    }
  }

  private synchronized void remember(String connectionId) {
    own.add(connectionId);
    if (own.size() > OWN_CONNECTIONS_MAX) {
      own.remove();
    }
  }

  private String forEachSlot(String format, String delimiter, String schema) {
    return IntStream.range(0, SLOTS)
        .mapToObj(slot -> format.formatted("'holdfast:" + key(schema) + ":" + slot + "'"))
        .collect(Collectors.joining(delimiter));
  }

  private int key(String schema) {
    return (schema + "." + tablePrefix).toLowerCase(Locale.ROOT).hashCode() & Integer.MAX_VALUE;
  }
}
