package dev.holdfast.guard.fence.table;

import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlDialect.RowLock;
import dev.holdfast.sql.SqlRunner;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.sql.Trait;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * The statements on a guard table. Each row has a {@code resource} name, its highest accepted
 * {@code token}, and {@code checks}, a modification counter. Thread-safe.
 *
 * <p>A check increments {@code checks} even if the token is unchanged. Above READ COMMITTED, a
 * transaction that has waited for the row learns that its snapshot is stale only if the row was
 * modified. The counter also shows whether a replica has received a commit.
 */
public final class GuardTable {

  /** A resource's row. {@code checks} is 0 if the row is missing. */
  public record Row(long token, long checks) {
    public static final Row MISSING = new Row(NO_TOKEN, 0);

    public boolean exists() {
      return checks > 0;
    }

    /** Whether the row exists, and keeps this token's predecessors out. It has no higher token. */
    public boolean admits(long recordedToken) {
      return exists() && token >= recordedToken;
    }

    /** The counter after the token is stored, if nobody else changes the row. */
    public long checksOnceRaised(long recordedToken) {
      return checks + (admits(recordedToken) ? 0 : 1);
    }

    /**
     * Whether the row has changed, and has another writer's token. Unlike a higher counter, this
     * also shows in a row that was pruned and stored again.
     */
    public boolean showsWriterSince(Row earlier, long ownToken) {
      return !equals(earlier) && token != NO_TOKEN && token != ownToken;
    }

    public boolean isOlderThan(Row other) {
      return token < other.token || checks < other.checks;
    }
  }

  /** Lower than any token: it never raises a row's token, and its row accepts any token. */
  public static final long NO_TOKEN = 0;

  private static final int MAX_ATTEMPTS = 3;
  private static final int MAX_SCANNED_ROWS = 100_000;
  private static final String SERIALIZATION_FAILURE = "40001";

  public final String name;
  private final TokenColumn tokenColumn;
  private final Map<SqlDialect, String> missingKeyMessages = new ConcurrentHashMap<>();

  /** The name must be a valid unquoted identifier. */
  public GuardTable(String name) {
    this.name = name;
    this.tokenColumn = new TokenColumn(name, "token");
  }

  /** Returns the table's DDL. */
  public String definition(SqlDialect dialect) {
    return script("guard-table", dialect).replace("holdfast_guard", name);
  }

  static String script(String subject, SqlDialect dialect) {
    String path = "/dev/holdfast/guard/jdbc/" + subject + "-" + dialect.sql.script() + ".sql";
    try (InputStream in =
        Objects.requireNonNull(GuardTable.class.getResourceAsStream(path), path)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Creates the table unless it exists. */
  public void create(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      throw new IllegalStateException(
          "Create the table with auto-commit on: some databases would commit your transaction");
    }
    String sql = definition(SqlDialect.require(connection));
    try {
      SqlTransactions.execute(connection, sql);
    } catch (SQLException e) {
      // The table may exist anyway: "if not exists" is not atomic in every database, and PostgreSQL
      // checks the CREATE privilege first.
      if (!tableExists(connection)) {
        throw e;
      }
    }
  }

  private boolean tableExists(Connection connection) {
    try {
      SqlTransactions.execute(
          connection, "SELECT resource, token, checks FROM " + name + " WHERE token < 0");
      return true;
    } catch (SQLException noSuchTable) {
      return false;
    }
  }

  /** See {@link TokenColumn#requireFits}. */
  public void requireFits(Connection connection, long token) throws SQLException {
    tokenColumn.requireFits(connection, token);
  }

  /**
   * Adds a statement that locks the row, creates it if necessary, and stores a higher token.
   *
   * @param count whether an equal token increments {@code checks} too
   * @param ifAccepted runs if the update count shows that the row now has this token. Otherwise,
   *     only a locking {@link #read} can tell
   */
  public void raise(
      SqlBatch batch, String resource, long token, boolean count, Runnable ifAccepted) {
    batch
        .dialect()
        .raiseToken(batch, name, key(batch, resource), token, count ? "<=" : "<", ifAccepted);
  }

  /** See {@link SqlDialect#claimToken}. */
  public void claim(
      SqlBatch batch, String resource, long token, String requirement, Runnable ifRaised) {
    batch.dialect().claimToken(batch, name, key(batch, resource), token, requirement, ifRaised);
  }

  /** See {@link SqlDialect#probeRow}. */
  public RowLock probe(SqlRunner runner, String resource, Duration maxWait) throws SQLException {
    return runner.dialect().probeRow(runner, name, key(runner.dialect(), resource), maxWait);
  }

  private static Object key(SqlBatch batch, String resource) {
    return key(batch.dialect(), resource);
  }

  private static Object key(SqlDialect dialect, String resource) {
    return dialect.has(Trait.BINARY_KEYS) ? resource.getBytes(StandardCharsets.UTF_8) : resource;
  }

  /** Adds a query of the row. An empty {@code lockingClause} reads the transaction's snapshot. */
  public void read(
      SqlBatch batch,
      String resource,
      String extraColumns,
      String lockingClause,
      Consumer<Row> result) {
    // Without the key, InnoDB's upsert inserts a second row, and its count then leads to this
    // query.
    batch.queryUnique(
        "SELECT token, checks%s FROM %s WHERE resource = ?%s"
            .formatted(extraColumns, name, lockingClause),
        missingKey(batch.dialect()),
        row -> result.accept(row.length == 0 ? Row.MISSING : new Row(row[0], row[1])),
        key(batch, resource));
  }

  /**
   * Locks the row, creating it if necessary, and stores the token unless a higher one is stored.
   *
   * @return the stored token afterwards
   */
  public long raiseToken(Connection connection, String resource, long token) throws SQLException {
    SqlDialect dialect = SqlDialect.require(connection);
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      AtomicBoolean accepted = new AtomicBoolean();
      try {
        run(connection, batch -> raise(batch, resource, token, true, () -> accepted.set(true)));
      } catch (SQLException error) {
        if (dialect.isLostInsertRace(error)) {
          continue;
        }
        throw error;
      }
      if (accepted.get()) {
        return token;
      }
      Row row = readNow(connection, resource, dialect.sql.forUpdate());
      // If another transaction has just stored an equal token, this one has not counted.
      if (row.checks() > 0 && (row.token() > token || !dialect.has(Trait.RACY_UPSERT))) {
        return row.token();
      }
    }
    // The row should exist, but the transaction's snapshot hides a concurrent commit.
    throw new SQLTransactionRollbackException(
        "Another transaction has changed the guard's row; run this transaction again",
        SERIALIZATION_FAILURE);
  }

  /** Returns the token that the transaction sees, without a lock; {@link #NO_TOKEN} if none. */
  public long storedToken(Connection connection, String resource) throws SQLException {
    return readNow(connection, resource, "").token();
  }

  /**
   * Returns the highest token among a bounded number of rows, so that one raise covers them all.
   * Returns {@link #NO_TOKEN} if they cannot be read without locks.
   */
  long highestToken(Connection connection) {
    String sql = "SELECT MAX(token) FROM (SELECT token FROM %s LIMIT %d) g WHERE token <= ?";
    try {
      // At SERIALIZABLE, a scan would lock other resources' rows, or fail their transactions.
      if (connection.getTransactionIsolation() != Connection.TRANSACTION_SERIALIZABLE) {
        return runner(connection)
            .row(sql.formatted(name, MAX_SCANNED_ROWS), Rejections.RAISABLE_MAX)[0];
      }
    } catch (SQLException error) {
      System.getLogger(GuardTable.class.getName())
          .log(System.Logger.Level.DEBUG, "Cannot read the guard table's highest token", error);
    }
    return NO_TOKEN;
  }

  private Row readNow(Connection connection, String resource, String lockingClause)
      throws SQLException {
    AtomicReference<Row> row = new AtomicReference<>(Row.MISSING);
    run(connection, batch -> read(batch, resource, "", lockingClause, row::set));
    return Objects.requireNonNull(row.get());
  }

  private void run(Connection connection, Consumer<SqlBatch> builder) throws SQLException {
    SqlRunner runner = runner(connection);
    try {
      runner.run(builder);
    } catch (SQLException error) {
      throw explain(runner.dialect(), error);
    }
  }

  /** Sends plain statements, one at a time. */
  private static SqlRunner runner(Connection connection) throws SQLException {
    return new SqlRunner(connection, SqlDialect.require(connection), new AtomicBoolean(true));
  }

  /** Like {@link #translate}, and adds the repair for a missing key. */
  public SQLException explain(SqlDialect dialect, SQLException error) {
    return SqlDialect.isMissingKey(error)
        ? new SQLException(missingKey(dialect), error.getSQLState(), error)
        : translate(error);
  }

  private String missingKey(SqlDialect dialect) {
    return missingKeyMessages.computeIfAbsent(
        dialect,
        _ ->
            "The guard table %s has no primary key on resource; unless a restore is still running, %s"
                .formatted(
                    name,
                    dialect
                        .keyRepair(name, "resource", "token")
                        .map(it -> "run " + it)
                        .orElse("keep each resource's highest token and add the key")));
  }

  /** Gives MariaDB's snapshot conflict the SQLState that callers retry. */
  public static SQLException translate(SQLException error) {
    return SqlDialect.isSnapshotConflict(error)
        ? new SQLTransactionRollbackException(
            error.getMessage(), SERIALIZATION_FAILURE, error.getErrorCode(), error)
        : error;
  }
}
