package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/**
 * The statements for a database's own named locks, which need no table and no privilege. Each
 * method takes one round trip, unless it says otherwise. The lists of keys must not be empty.
 */
public enum NamedLockSql {
  /** Advisory locks. Writers share them, and they end with the transaction, also in PgBouncer. */
  POSTGRESQL {
    @Override
    public boolean endsWithTransaction() {
      return true;
    }

    // A second round trip names the holders, if there are any.
    @Override
    public Set<Holder> holders(Connection connection, List<Long> keys) throws SQLException {
      String isFree = "CASE WHEN pg_try_advisory_lock(?) THEN pg_advisory_unlock(?) ELSE false END";
      String probe = "SELECT (%s)::int".formatted(repeat(isFree, keys, " AND "));
      List<Long> twice = new ArrayList<>();
      keys.forEach(key -> twice.addAll(List.of(key, key)));
      if (rows(connection, onPrimary(probe), twice).getFirst()[0] == 1) {
        return Set.of();
      }
      // Two probes can also collide with each other, but only writers hold a share.
      String listing =
          ("SELECT pid, classid::bigint * 4294967296 + objid::bigint FROM pg_locks"
                  + " WHERE locktype = 'advisory'"
                  + " AND granted AND mode = 'ShareLock' AND objsubid = 1"
                  + " AND pid <> pg_backend_pid()"
                  + " AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
                  + " AND classid::bigint * 4294967296 + objid::bigint IN (%s)")
              .formatted(repeat("?", keys, ", "));
      return rows(connection, listing, keys).stream()
          .map(row -> new Holder(row[0], row[1]))
          .collect(Collectors.toSet());
    }

    // Waits only for a probe, which the server ends by itself.
    @Override
    public Attempt take(Connection connection, List<Long> keys, Duration wait) throws SQLException {
      return new Attempt(rows(connection, taking(keys), keys).getFirst()[0], true, false);
    }

    @Override
    public boolean takeIn(SqlBatch batch, List<Long> keys, LongConsumer session) {
      batch.query(taking(keys), row -> session.accept(row[0]), keys.toArray());
      return true;
    }

    private static String taking(List<Long> keys) {
      String locks = repeat("(pg_advisory_xact_lock_shared(?) IS NULL)::int", keys, ", ");
      return onPrimary("SELECT pg_backend_pid(), " + locks);
    }

    // A pooler greets the driver with a process id of its own, and would keep the lock.
    @Override
    public Attempt takeForSession(Connection connection, List<Long> keys, Duration wait)
        throws SQLException {
      if (!(PostgresqlDialect.backendPid(connection) instanceof Integer pid)) {
        return new Attempt(0, true, false);
      }
      String lock =
          "CASE WHEN pg_backend_pid() = %d THEN pg_advisory_lock_shared(?) IS NULL END::int"
              .formatted(pid);
      String query = onPrimary("SELECT pg_backend_pid(), " + repeat(lock, keys, ", "));
      long session = rows(connection, query, keys).getFirst()[0];
      return new Attempt(session, true, session == pid);
    }

    @Override
    public void release(Connection connection, List<Long> keys) throws SQLException {
      String query = "SELECT " + repeat("pg_advisory_unlock_shared(?)::int", keys, ", ");
      var _ = rows(connection, onPrimary(query), keys);
    }

    private static String onPrimary(String query) {
      return PostgresqlDialect.INSTANCE.onPrimary(query);
    }
  },

  /**
   * {@code GET_LOCK}. It is exclusive, belongs to the session, and spans the server's databases.
   */
  INNODB {
    @Override
    public boolean endsWithTransaction() {
      return false;
    }

    @Override
    public Set<Holder> holders(Connection connection, List<Long> keys) throws SQLException {
      String query = "SELECT " + repeat("IS_USED_LOCK(?)", keys, ", ") + ", CONNECTION_ID()";
      long[] row = rows(connection, query, names(keys)).getFirst();
      Set<Holder> holders = new HashSet<>();
      for (int i = 0; i < keys.size(); i++) {
        if (row[i] != 0 && row[i] != row[keys.size()]) {
          holders.add(new Holder(row[i], keys.get(i)));
        }
      }
      return holders;
    }

    // Stops at the first key that stays busy.
    @Override
    public Attempt take(Connection connection, List<Long> keys, Duration wait) throws SQLException {
      String lock = "GET_LOCK(?, %d)".formatted(wait.isZero() ? 0 : SqlDialect.seconds(wait));
      String query = "SELECT CONNECTION_ID(), " + repeat(lock, keys, " AND ");
      long[] row = rows(connection, query, names(keys)).getFirst();
      return new Attempt(row[0], row[1] == 1, true);
    }

    @Override
    public void release(Connection connection, List<Long> keys) throws SQLException {
      var _ = rows(connection, "SELECT " + repeat("RELEASE_LOCK(?)", keys, ", "), names(keys));
    }

    private static List<String> names(List<Long> keys) {
      return keys.stream().map(key -> "holdfast:" + key).toList();
    }
  };

  /** A session that holds a key. One hold can span several of its transactions. */
  public record Holder(long session, long key) {}

  /** The session that has asked for keys, and whether it has got all of them. */
  public record Attempt(long session, boolean isComplete, boolean needsRelease) {}

  public abstract boolean endsWithTransaction();

  /** The other sessions that hold any of the keys, which are positive. */
  public abstract Set<Holder> holders(Connection connection, List<Long> keys) throws SQLException;

  /** Takes the keys in their order. */
  public abstract Attempt take(Connection connection, List<Long> keys, Duration wait)
      throws SQLException;

  /** Like {@link #take}, without a round trip of its own. Returns false if that is impossible. */
  public boolean takeIn(SqlBatch batch, List<Long> keys, LongConsumer session) {
    return false;
  }

  /** Like {@link #take}, outside a transaction. It may take nothing behind a pooler. */
  public Attempt takeForSession(Connection connection, List<Long> keys, Duration wait)
      throws SQLException {
    return take(connection, keys, wait);
  }

  /** Ends the session's own locks. Ignores a key that it does not hold. */
  public abstract void release(Connection connection, List<Long> keys) throws SQLException;

  private static String repeat(String expression, List<Long> keys, String separator) {
    return String.join(separator, Collections.nCopies(keys.size(), expression));
  }

  /** NULL is returned as zero. */
  private static List<long[]> rows(Connection connection, String query, List<?> parameters)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      for (int i = 0; i < parameters.size(); i++) {
        SqlBatch.bind(statement, i + 1, parameters.get(i));
      }
      // The driver's default could open a cursor.
      statement.setFetchSize(0);
      List<long[]> rows = new ArrayList<>(1);
      try (ResultSet result = statement.executeQuery()) {
        while (result.next()) {
          long[] row = new long[result.getMetaData().getColumnCount()];
          for (int i = 0; i < row.length; i++) {
            row[i] = result.getLong(i + 1);
          }
          rows.add(row);
        }
      }
      return rows;
    }
  }
}
