package dev.holdfast.sql;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What MariaDB and MySQL have in common. */
abstract class InnoDbDialect extends SqlDialect {

  private static final String IDENTITY = "CRC32(CONCAT(@@hostname, ':', @@port, ':', @@server_id))";

  // The casts are needed because MySQL computes a decimal here, which the variable rejects.
  private static final String LOWER_TIMEOUT =
      "@holdfast_%1$s = COALESCE(@holdfast_%1$s, @@%1$s),"
          + " SESSION %1$s = CAST(LEAST(@@%1$s, %2$s) AS UNSIGNED)";
  private static final String RESTORE_TIMEOUT =
      "SESSION %1$s = CAST(COALESCE(@holdfast_%1$s, @@%1$s) AS UNSIGNED), @holdfast_%1$s = NULL";

  /** These also count the statements inside functions, procedures and triggers. */
  private static final String COUNTERS =
      "SHOW SESSION STATUS WHERE Variable_name IN ('Com_insert', 'Com_insert_select', 'Com_update',"
          + " 'Com_update_multi', 'Com_delete', 'Com_delete_multi', 'Com_replace',"
          + " 'Com_replace_select', 'Com_load')";

  private static final int COUNTER_COUNT = 9;

  /** A lock wait timeout, a cancelled statement, max_statement_time and max_execution_time. */
  private static final Set<Integer> TIMEOUTS = Set.of(1205, 1317, 1969, 3024);

  /** MariaDB reports a refusal to wait as a timeout. */
  private static final Set<Integer> REFUSALS_TO_WAIT = Set.of(1205, 3572);

  static final String ROLLS_BACK_ON_TIMEOUT = "@@innodb_rollback_on_timeout";

  private final List<String> idleTimeouts;

  InnoDbDialect(List<String> idleTimeouts, Trait... further) {
    super(
        new Fragments(
            "mysql",
            " FOR UPDATE",
            " LOCK IN SHARE MODE",
            // Aurora's readers set only the second. Each is a number or a word, by version.
            "CONCAT(@@GLOBAL.read_only, @@GLOBAL.innodb_read_only)"
                + " NOT IN ('00', '0OFF', 'OFF0', 'OFFOFF')",
            "SELECT @@server_id, CRC32(DATABASE())",
            null,
            IDENTITY),
        new Quoting(
            false,
            // The server executes the content of a comment that starts with ! or M!.
            "/\\*(?!M?!)|(?:#|--(?![^ \\p{Cntrl}]))[^\\n]*+",
            // The other mode is NO_BACKSLASH_ESCAPES.
            List.of(Quoting.ESCAPING + "|\"(?:[^\"\\\\]++|\\\\.)*+\"", Quoting.PLAIN)),
        Stream.concat(
            Stream.of(further),
            Stream.of(
                Trait.COMMITS_IMPLICITLY,
                Trait.BEGIN_RESTARTS,
                Trait.SET_RUNS_COMMANDS,
                Trait.COUNTS_WRITES,
                Trait.MARKS_BY_SAVEPOINT,
                Trait.DRIVER_REPLAYS,
                Trait.TRACELESS_SHARE_LOCKS,
                Trait.LOCKS_IGNORE_SNAPSHOT,
                Trait.BLOCKING_STREAMS,
                Trait.COUNTS_CHANGED_ROWS,
                Trait.BINARY_KEYS,
                Trait.LOCK_ROWS,
                Trait.PRIVILEGED_WRITES,
                Trait.SEATA_CANNOT_UNDO_GUARD)));
    this.idleTimeouts = idleTimeouts;
  }

  @Override
  public void raiseToken(
      SqlBatch batch, String table, Object key, long token, String accepts, Runnable ifChanged) {
    // A plain UPDATE first could deadlock two writers of a new row: both would take the gap lock.
    batch.update(
        ("INSERT INTO %s (resource, token, checks) VALUES (?, ?, 1) ON DUPLICATE KEY UPDATE"
                + " checks = checks + (token %s ?), token = GREATEST(token, ?)")
            .formatted(table, accepts),
        // 1 can mean an inserted or an unchanged row, and 2 means a modified one.
        2,
        ifChanged,
        key,
        token,
        token,
        token);
  }

  @Override
  public RowLock probeRow(SqlRunner runner, String table, Object key, Duration maxWait)
      throws SQLException {
    try {
      runner.row("SELECT 1 " + probe(table) + " NOWAIT", key, key);
      return RowLock.FREE;
    } catch (SQLException error) {
      if (REFUSALS_TO_WAIT.contains(error.getErrorCode())) {
        return RowLock.HELD;
      }
      throw error;
    }
  }

  /**
   * A rollback to a savepoint releases no row lock, but a row that does not match is unlocked at
   * once. That fails after a wait, and for a row that is selected by an equal key.
   */
  static String probe(String table) {
    return "FROM " + table + " WHERE resource >= ? AND resource <= ? AND checks < 0 FOR UPDATE";
  }

  @Override
  public NamedLockSql namedLocks() {
    return NamedLockSql.INNODB;
  }

  @Override
  public PruningSql pruning() {
    return PruningSql.INNODB;
  }

  @Override
  public Optional<String> keyRepair(String table, String key, String rank) {
    return Optional.of(
        ("ALTER TABLE %1$s ADD repair_id SERIAL, ADD KEY repair_key (%2$s);"
                + " DELETE a FROM %1$s a JOIN %1$s b USING (%2$s)"
                + " WHERE (a.%3$s, a.repair_id) < (b.%3$s, b.repair_id);"
                + " ALTER TABLE %1$s DROP repair_id, DROP KEY repair_key, ADD PRIMARY KEY (%2$s)")
            .formatted(table, key, rank));
  }

  @Override
  public void findTable(SqlBatch batch, String table, Runnable ifFound) {
    batch.ifTrue(
        "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = %s AND table_name = ?"
            .formatted(table.contains(".") ? "?" : "DATABASE()"),
        ifFound,
        (Object[]) table.split("\\.", 2));
  }

  @Override
  public boolean awaitsRestore(SqlRunner runner, RestoreTools tools, boolean dropped)
      throws SQLException {
    if (dropped) {
      // A dump creates a table with the statement after its DROP.
      runner.row("SELECT SLEEP(1)");
    }
    return false;
  }

  @Override
  public OptionalLong countWrites(Connection connection) throws SQLException {
    long sum = 0;
    int found = 0;
    try (Statement statement = SqlTransactions.createStatement(connection);
        ResultSet rows = statement.executeQuery(COUNTERS)) {
      for (; rows.next(); found++) {
        sum += rows.getLong(2);
      }
    }
    // The session's sql_select_limit can cut the list.
    return found == COUNTER_COUNT ? OptionalLong.of(sum) : OptionalLong.empty();
  }

  /** The timeout belongs to the session. A shorter one is kept. */
  @Override
  public void limitIdle(SqlBatch batch, Duration idle) {
    batch.executeOnce(setIdleTimeouts(LOWER_TIMEOUT, seconds(idle)));
  }

  @Override
  public void restoreIdle(Connection connection) throws SQLException {
    SqlTransactions.execute(connection, setIdleTimeouts(RESTORE_TIMEOUT, 0));
  }

  private String setIdleTimeouts(String assignment, int seconds) {
    return idleTimeouts.stream()
        .map(name -> assignment.formatted(name, seconds))
        .collect(Collectors.joining(", ", "SET ", ""));
  }

  @Override
  public boolean enforcesReadOnlyFlag(Connection connection) throws SQLException {
    return connection.getMetaData().getDriverName().startsWith("MySQL Connector");
  }

  @Override
  public long[] describeServer(SqlRunner runner, String guardTable) throws SQLException {
    // A qualified name means the same guard table in every database.
    String database = guardTable.contains(".") ? "0" : "CRC32(DATABASE())";
    return runner.row("SELECT %s, @@server_id, %s, 0".formatted(IDENTITY, database));
  }

  static boolean hasRows(SqlRunner runner, String query) throws SQLException {
    try (Statement statement = SqlTransactions.createStatement(runner.connection());
        ResultSet rows = statement.executeQuery(query)) {
      return rows.next();
    }
  }

  @Override
  @Nullable Connection driverThatEnds(Connection connection) {
    return null;
  }

  @Override
  public boolean isLockTimeout(SQLException error) {
    return TIMEOUTS.contains(error.getErrorCode());
  }

  @Override
  public boolean isMissingTable(SQLException error) {
    return "42S02".equals(error.getSQLState());
  }

  @Override
  public boolean mayHaveRolledBack(SQLException error) {
    // A lock wait timeout does with innodb_rollback_on_timeout. 1206 is a full lock table.
    return isConflict(error) || error.getErrorCode() == 1205 || error.getErrorCode() == 1206;
  }

  @Override
  public boolean survives(SqlRunner runner, SQLException timeout) throws SQLException {
    return !mayHaveRolledBack(timeout) || !runner.ask("SELECT " + ROLLS_BACK_ON_TIMEOUT);
  }

  @Override
  public boolean isHiddenByTableLocks(SQLException error) {
    return error.getErrorCode() == 1100;
  }

  @Override
  boolean isMissingSavepoint(SQLException error) {
    return error.getErrorCode() == 1305;
  }
}
