package dev.holdfast.spring.boot.sql;

import dev.holdfast.ClientStatus;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.SqlFunction;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.sql.SqlDialect;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Keeps all connections of a client on one set of lock tables. Changed settings may lead to other
 * tables, whose locks do not exclude those of the first. Instances reconnect at different times, so
 * the client moves only if it holds no lock and leaves no other client behind. Thread-safe.
 */
final class LockTables {

  private static final Logger LOGGER = System.getLogger(LockTables.class.getName());
  private static final String ADVICE =
      "To move locks safely, stop all instances. To keep them in one place, set holdfast.url instead"
          + " of holdfast.store";
  private static final Pattern HOSTS = Pattern.compile("^[^?]*?//([^/?]*)");

  /** Where a connection finds the tables. The hosts are empty if its URL does not show them. */
  private record Place(String hosts, String schema) {
    @Override
    public String toString() {
      // Other forms may contain a password.
      boolean plain = hosts.matches("([\\w.,-]|:\\d+\\b)+");
      return "'" + schema + "'" + (plain ? " at " + hosts : "");
    }
  }

  /** The tables in use, and the settings that have last reached them. */
  private record Admitted(Place place, DataSource source) {}

  private final String prefix;
  private final Duration timeout;
  private final Presence presence;
  private volatile @Nullable LockClient client;

  // Guarded by this object's monitor, which is never held during a query.
  private final List<Connection> connections = new ArrayList<>();
  private @Nullable Admitted admitted;
  private @Nullable Long unreachableSinceNanos;

  /** The store validates the prefix before it connects. */
  LockTables(String prefix, Duration timeout) {
    this.prefix = prefix;
    this.timeout = timeout;
    presence = new Presence(prefix);
  }

  /** Must be called before the client acquires a lock. */
  LockClient usedBy(LockClient connected) {
    client = connected;
    return connected;
  }

  /** Connects with the current settings, or with earlier ones if the client may not move. */
  Connection open(DataSource current, SqlFunction<DataSource, Connection> login)
      throws SQLException {
    Connection connection = login.apply(current);
    try {
      Admitted found = new Admitted(place(connection), current);
      Admitted known = admitted();
      if (known != null && !known.place.equals(found.place)) {
        Connection earlier = stayOrLeave(known, found, connection, login);
        if (earlier != null) {
          close(connection);
          connection = earlier;
          found = known;
        }
      }
      presence.announce(connection, found.place.schema);
      admit(found, connection);
      return connection;
    } catch (SQLException | RuntimeException failure) {
      close(connection);
      throw failure;
    }
  }

  private synchronized @Nullable Admitted admitted() {
    return admitted;
  }

  private synchronized void admit(Admitted found, Connection connection) throws SQLException {
    if (admitted != null && !admitted.place.equals(found.place)) {
      throw notYet("the application's DataSource has changed during this connection attempt");
    }
    admitted = found;
    unreachableSinceNanos = null;
    connections.removeIf(LockTables::isClosed);
    connections.add(connection);
  }

  /** Returns a connection to the known tables if the client stays, and null if it has left them. */
  private @Nullable Connection stayOrLeave(
      Admitted known,
      Admitted found,
      Connection connection,
      SqlFunction<DataSource, Connection> login)
      throws SQLException {
    String change =
        "the application's DataSource now leads to %s instead of %s"
            .formatted(found.place, known.place);
    boolean vacant = false;
    Connection earlier = null;
    try {
      earlier = login.apply(known.source);
      // Settings that were changed in place lead to the new tables here too.
      if (place(earlier).equals(known.place)) {
        if (isInUse(earlier) || presence.showsOthers(earlier, known.place.schema)) {
          LOGGER.log(
              Level.WARNING,
              "Locks stay where they are, because they are in use, although {0}. An instance that"
                  + " starts now would not share them, unless the tables are the same. {1}.",
              change,
              ADVICE);
          return earlier;
        }
        vacant = true;
      }
    } catch (SQLException | RuntimeException outdated) {
      // Not logged, because a driver's message may contain the URL.
    }
    close(earlier);
    boolean sameSchema = known.place.schema.equals(found.place.schema);
    if (!vacant && !sameSchema) {
      throw notYet(change + ", where it cannot check whether other instances hold locks");
    }
    // A pooler or a promoted standby has the same tables at another address.
    boolean sameTables = sameSchema && showsOwnSession(connection);
    if (!vacant && !sameTables && !leasesHaveExpired()) {
      throw notYet(change + ", where others may hold locks for one more session TTL");
    }
    List<String> ownSessions = status().sessions().stream().map(own -> own.id()).toList();
    leave(known, found, sameTables, change);
    if (vacant && !sameTables) {
      endSessions(ownSessions, known, login);
    }
    return null;
  }

  /** Otherwise they would keep an instance that reconnects next on the earlier tables. */
  private void endSessions(
      List<String> ids, Admitted left, SqlFunction<DataSource, Connection> login) {
    Connection earlier = null;
    try {
      earlier = login.apply(left.source);
      if (place(earlier).equals(left.place)) {
        for (String id : ids) {
          tables(earlier).sessions().delete(id);
        }
      }
    } catch (SQLException | RuntimeException failure) {
      LOGGER.log(Level.DEBUG, "Cannot end the session in the earlier lock tables");
    } finally {
      close(earlier);
    }
  }

  private synchronized void leave(Admitted known, Admitted found, boolean sameTables, String change)
      throws SQLException {
    if (admitted == null || !admitted.place.equals(known.place)) {
      return;
    }
    // Otherwise one connection could renew a session while another locks in other tables.
    connections.forEach(LockTables::close);
    connections.clear();
    if (!sameTables) {
      // Checked only now, because an open connection could have delivered a grant.
      if (!status().held().isEmpty()) {
        throw notYet(change + ", but this client holds locks in the earlier tables");
      }
      LOGGER.log(
          Level.WARNING,
          "The application''s DataSource has changed, so locks move from {0} to {1}. They do not"
              + " exclude instances that have not moved. {2}.",
          known.place,
          found.place,
          ADVICE);
    }
    admitted = found;
  }

  /** The store treats this state as an outage, and tries again. */
  private static SQLException notYet(String reason) {
    return new SQLException(reason + ". " + ADVICE, "55000");
  }

  /** Whether the tables have been out of reach for so long that a session there has ended. */
  private synchronized boolean leasesHaveExpired() {
    long nowNanos = System.nanoTime();
    if (unreachableSinceNanos == null) {
      unreachableSinceNanos = nowNanos;
    }
    LockClient current = client;
    return current == null || nowNanos - unreachableSinceNanos >= current.sessionTtl().toNanos();
  }

  /** Whether this client holds a lock or another has a session. Fails on a demoted primary. */
  private boolean isInUse(Connection connection) throws SQLException {
    Tables tables = tables(connection);
    tables.requireWritable();
    Set<String> others = new HashSet<>(tables.sessions().ids());
    tables.sessions().expired(Integer.MAX_VALUE).forEach(others::remove);
    ClientStatus status = status();
    status.sessions().forEach(own -> others.remove(own.id()));
    return !others.isEmpty() || !status.held().isEmpty();
  }

  private boolean showsOwnSession(Connection connection) throws SQLException {
    try {
      List<String> sessions = tables(connection).sessions().ids();
      return status().sessions().stream().anyMatch(own -> sessions.contains(own.id()));
    } catch (SQLException error) {
      if (SqlDialect.isAccessError(error)) {
        return false;
      }
      throw error;
    }
  }

  private Tables tables(Connection connection) throws SQLException {
    return new Tables(new Sql(connection), Dialect.of(connection), new TableNames(prefix));
  }

  private ClientStatus status() {
    LockClient current = client;
    return current == null ? new ClientStatus(List.of(), List.of(), List.of()) : current.status();
  }

  private Place place(Connection connection) throws SQLException {
    // Refuses an unsupported database as the store would.
    boolean innoDb = Dialect.of(connection) == Dialect.MYSQL;
    // The store sets its own timeout later.
    connection.setNetworkTimeout(
        Runnable::run, Math.clamp(timeout.toMillis(), 1, Integer.MAX_VALUE));
    connection.setAutoCommit(true);
    return new Place(hosts(connection), schema(connection, innoDb));
  }

  /** Asks the server, because the URL, driver properties, login and SQL can all select a schema. */
  private String schema(Connection connection, boolean innoDb) throws SQLException {
    int dot = prefix.indexOf('.');
    String schema;
    if (dot >= 0) {
      schema = "'" + prefix.substring(0, dot) + "'";
    } else if (innoDb) {
      schema = "DATABASE()";
    } else {
      // Missing tables are created in the current schema.
      schema =
          "COALESCE((SELECT nspname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
              + " WHERE c.oid = to_regclass('%s_resource')), current_schema())".formatted(prefix);
    }
    String sql = innoDb ? schema : "concat(current_database(), '.', " + schema + ")";
    return new Sql(connection)
        .query("SELECT " + sql, row -> Objects.toString(row.getString(1), ""))
        .getFirst();
  }

  private static String hosts(Connection connection) throws SQLException {
    Matcher hosts = HOSTS.matcher(String.valueOf(connection.getMetaData().getURL()));
    return hosts.find() ? hosts.group(1) : "";
  }

  private static boolean isClosed(Connection connection) {
    try {
      return connection.isClosed();
    } catch (SQLException broken) {
      return true;
    }
  }

  /** Aborts first, because another thread may be using the connection. */
  private static void close(@Nullable Connection connection) {
    try (connection) {
      if (connection != null) {
        connection.abort(Runnable::run);
      }
    } catch (SQLException | RuntimeException failure) {
      LOGGER.log(Level.DEBUG, "Cannot close a connection to the lock tables");
    }
  }
}
