package dev.holdfast.guard.fence;

import dev.holdfast.sql.KeyRepair;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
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
  record Row(long token, long checks) {
    static final Row MISSING = new Row(NO_TOKEN, 0);

    boolean isOlderThan(Row other) {
      return token < other.token || checks < other.checks;
    }
  }

  /** Lower than any token: it never raises a row's token, and its row accepts any token. */
  public static final long NO_TOKEN = 0;

  private static final int MAX_ATTEMPTS = 3;
  private static final int MAX_SCANNED_ROWS = 100_000;
  private static final String SERIALIZATION_FAILURE = "40001";

  final String name;
  private final TokenColumn tokenColumn;
  private final Map<SqlDialect, String> missingKeyMessages = new ConcurrentHashMap<>();

  /** The name must be a valid unquoted identifier. */
  public GuardTable(String name) {
    this.name = name;
    this.tokenColumn = new TokenColumn(name, "token");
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
  void raise(SqlBatch batch, String resource, long token, boolean count, Runnable ifAccepted) {
    SqlDialect dialect = batch.dialect();
    Object key = dialect.key(resource);
    String accepts = count ? "<=" : "<";
    // On InnoDB, 1 can mean an inserted or an unchanged row, and 2 means a modified one.
    Consumer<long[]> result =
        updated -> {
          if (updated[0] == (dialect.isInnoDb() ? 2 : 1)) {
            ifAccepted.run();
          }
        };
    switch (dialect) {
      case POSTGRESQL, SQLITE ->
          batch.update(
              ("INSERT INTO %s AS g (resource, token, checks) VALUES (?, ?, 1) ON CONFLICT (resource)"
                      + " DO UPDATE SET token = excluded.token, checks = g.checks + 1"
                      + " WHERE g.token %s excluded.token")
                  .formatted(name, accepts),
              result,
              key,
              token);
      // A plain UPDATE first could deadlock two writers of a new row: both would take the gap lock.
      case MARIADB, MYSQL ->
          batch.update(
              ("INSERT INTO %s (resource, token, checks) VALUES (?, ?, 1) ON DUPLICATE KEY UPDATE"
                      + " checks = checks + (token %s ?), token = GREATEST(token, ?)")
                  .formatted(name, accepts),
              result,
              key,
              token,
              token,
              token);
      // H2 has no upsert that is safe for concurrent inserts: see isLostInsertRace.
      case H2 -> {
        batch.update(
            "UPDATE %s SET token = ?2, checks = checks + 1 WHERE resource = ?1 AND token %s ?2"
                .formatted(name, accepts),
            result,
            key,
            token);
        batch.update(
            ("INSERT INTO %1$s (resource, token, checks) SELECT ?1, ?2, 1"
                    + " WHERE NOT EXISTS (SELECT 1 FROM %1$s WHERE resource = ?1)")
                .formatted(name),
            result,
            key,
            token);
      }
    }
  }

  /**
   * Adds a query for whether a transaction has locked the row since its last update, as a commit
   * does that is not counted. Only for PostgreSQL, which keeps the last locker in {@code xmax}.
   */
  void findUncountedCheck(SqlBatch batch, String resource, long belowToken, Runnable ifFound) {
    batch.query(
        "SELECT xmax::text NOT IN ('0', xmin::text) FROM %s WHERE resource = ? AND token < ? FOR UPDATE NOWAIT"
            .formatted(name),
        row -> {
          if (row.length > 0 && row[0] != 0) {
            ifFound.run();
          }
        },
        resource,
        belowToken);
  }

  /** Whether {@link #raise} failed because another transaction has inserted the row first. */
  static boolean isLostInsertRace(SqlDialect dialect, SQLException error) {
    return dialect == SqlDialect.H2 && SqlDialect.hasState(error, "23505");
  }

  /** Adds a query of the row. An empty {@code lockingClause} reads the transaction's snapshot. */
  void read(SqlBatch batch, String resource, String lockingClause, Consumer<Row> result) {
    read(batch, resource, "", lockingClause, result);
  }

  /** Like the other {@code read}, but also evaluates {@code extraColumns}. */
  void read(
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
        batch.dialect().key(resource));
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
        if (isLostInsertRace(dialect, error)) {
          continue;
        }
        throw error;
      }
      if (accepted.get()) {
        return token;
      }
      Row row = readNow(connection, resource, dialect.forUpdate());
      // On H2, an equal token here was stored by another transaction, so this one has not counted.
      if (row.checks() > 0 && (row.token() > token || dialect != SqlDialect.H2)) {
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
    AtomicLong highest = new AtomicLong(NO_TOKEN);
    String sql = "SELECT MAX(token) FROM (SELECT token FROM %s LIMIT %d) g WHERE token <= ?";
    try {
      // At SERIALIZABLE, a scan would lock other resources' rows, or fail their transactions.
      if (connection.getTransactionIsolation() != Connection.TRANSACTION_SERIALIZABLE) {
        run(
            connection,
            batch ->
                batch.query(
                    sql.formatted(name, MAX_SCANNED_ROWS),
                    row -> highest.set(row[0]),
                    Rejections.RAISABLE_MAX));
      }
    } catch (SQLException error) {
      System.getLogger(GuardTable.class.getName())
          .log(System.Logger.Level.DEBUG, "Cannot read the guard table's highest token", error);
    }
    return highest.get();
  }

  private Row readNow(Connection connection, String resource, String lockingClause)
      throws SQLException {
    AtomicReference<Row> row = new AtomicReference<>(Row.MISSING);
    run(connection, batch -> read(batch, resource, lockingClause, row::set));
    return Objects.requireNonNull(row.get());
  }

  private void run(Connection connection, Consumer<SqlBatch> builder) throws SQLException {
    try {
      SqlBatch.run(connection, SqlDialect.require(connection), new AtomicBoolean(true), builder);
    } catch (SQLException error) {
      throw explain(error);
    }
  }

  /** Like {@link #translate}, and adds the repair for a missing key. */
  SQLException explain(SQLException error) {
    return SqlDialect.isMissingKey(error)
        ? new SQLException(missingKey(SqlDialect.POSTGRESQL), error.getSQLState(), error)
        : translate(error);
  }

  private String missingKey(SqlDialect dialect) {
    return missingKeyMessages.computeIfAbsent(
        dialect,
        unused ->
            "The guard table %s has no primary key on resource; unless a restore is still running, %s"
                .formatted(
                    name,
                    dialect.isInnoDb() || dialect == SqlDialect.POSTGRESQL
                        ? "run "
                            + KeyRepair.statements(dialect.isInnoDb(), name, "resource", "token")
                        : "keep each resource's highest token and add the key"));
  }

  /** Gives MariaDB's snapshot conflict the SQLState that callers retry. */
  public static SQLException translate(SQLException error) {
    return SqlDialect.isSnapshotConflict(error)
        ? new SQLTransactionRollbackException(
            error.getMessage(), SERIALIZATION_FAILURE, error.getErrorCode(), error)
        : error;
  }
}
