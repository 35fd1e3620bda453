package dev.holdfast.sql;

import dev.holdfast.sql.SqlBatch.Step;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The statements, error codes and quirks of one database that can be fenced. To add a database,
 * write a subclass and the guard table's DDL, and name it in {@link #of} and {@link #NAMES}. The
 * defaults suit an embedded database. Immutable.
 */
public abstract class SqlDialect {

  /**
   * The SQL that takes no arguments.
   *
   * @param script the last word in the name of the guard table's DDL script
   * @param forUpdate the suffix of a query that reads and locks the latest committed row
   * @param forShare the same with a shared lock, where possible
   * @param isReadOnlyServer a condition that is true if the server is read-only, as a replica is
   * @param location a query whose numbers differ between servers, and between the schemas of one
   * @param hasWritten a query for whether the open transaction has written, if the server can tell
   * @param serverIdentity an expression that differs between servers, if there can be replicas
   */
  public record Fragments(
      String script,
      String forUpdate,
      String forShare,
      String isReadOnlyServer,
      String location,
      @Nullable String hasWritten,
      @Nullable String serverIdentity) {}

  /** The answer of {@link #probeRow}. */
  public enum RowLock {
    /** No other transaction had locked the row at some moment during the call. */
    FREE,
    HELD,
    /** The server cannot tell without harm to the transaction. */
    UNKNOWN
  }

  /** The supported databases, for messages. */
  public static final String NAMES = "PostgreSQL, MariaDB, MySQL, H2 and SQLite";

  public final Fragments sql;
  public final Quoting quoting;
  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);

  SqlDialect(Fragments sql, Quoting quoting, Stream<Trait> traits) {
    this.sql = sql;
    this.quoting = quoting;
    traits.forEach(this.traits::add);
  }

  /** The drivers need no round trip for this. */
  public static SqlDialect of(Connection connection) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    return switch (String.valueOf(database.getDatabaseProductName())) {
      case "PostgreSQL" -> PostgresqlDialect.INSTANCE;
      case "MariaDB" -> MariadbDialect.INSTANCE;
      // MySQL's driver reports a MariaDB server as MySQL.
      case "MySQL" ->
          database.getDatabaseProductVersion().contains("MariaDB")
              ? MariadbDialect.INSTANCE
              : MysqlDialect.INSTANCE;
      case "H2" -> H2Dialect.INSTANCE;
      case "SQLite" -> SqliteDialect.INSTANCE;
      default -> unsupported();
    };
  }

  public static SqlDialect unsupported() {
    return UnsupportedDialect.INSTANCE;
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public final boolean isSupported() {
    return this != unsupported();
  }

  /** Like {@link #of}, but throws {@link SQLFeatureNotSupportedException} if unsupported. */
  public static SqlDialect require(Connection connection) throws SQLException {
    SqlDialect dialect = of(connection);
    if (!dialect.isSupported()) {
      throw new SQLFeatureNotSupportedException(
          "No guard for %s: the supported databases are %s"
              .formatted(connection.getMetaData().getDatabaseProductName(), NAMES));
    }
    return dialect;
  }

  public final boolean has(Trait trait) {
    return traits.contains(trait);
  }

  /** For code that has SQL of its own for each server. The fence asks for a {@link Trait}. */
  public final boolean isInnoDb() {
    return this instanceof InnoDbDialect;
  }

  // The guard table and the lock rows.

  /**
   * Adds a statement that locks a guard row, creates it if necessary, and stores the token.
   *
   * @param accepts compares the stored token with the new one
   * @param ifChanged runs if the update count shows that the row was changed
   */
  public void raiseToken(
      SqlBatch batch, String table, Object key, long token, String accepts, Runnable ifChanged) {
    batch.update(
        ("INSERT INTO %s AS g (resource, token, checks) VALUES (?, ?, 1) ON CONFLICT (resource)"
                + " DO UPDATE SET token = excluded.token, checks = g.checks + 1"
                + " WHERE g.token %s excluded.token")
            .formatted(table, accepts),
        1,
        ifChanged,
        key,
        token);
  }

  /** A query for whether {@link #claimToken} can succeed; null if it would save no round trip. */
  public @Nullable String claimQuery() {
    return null;
  }

  /**
   * Like {@link #raiseToken}, but fails unless the row then has exactly this token. A reader's zero
   * accepts any.
   *
   * @param requirement a comma and an expression that is {@link Long#MAX_VALUE}, or fails
   */
  public void claimToken(
      SqlBatch batch,
      String table,
      Object key,
      long token,
      String requirement,
      Runnable ifChanged) {
    throw new UnsupportedOperationException("Needs a claimQuery");
  }

  /**
   * Finds out whether another transaction has locked a guard row, and keeps no lock on it. The
   * transaction must be at READ COMMITTED. A {@link KeptTransactionSql} has its own statements.
   *
   * @param maxWait the limit, if the database waits for the row instead of answering {@code HELD}
   */
  public RowLock probeRow(SqlRunner runner, String table, Object key, Duration maxWait)
      throws SQLException {
    return RowLock.UNKNOWN;
  }

  /** A query whose answer differs between the tables that this name can mean in one database. */
  public @Nullable String tableId(String table) {
    return null;
  }

  /** Statements that keep each key's row with the highest rank, and add the primary key. */
  public Optional<String> keyRepair(String table, String key, String rank) {
    return Optional.empty();
  }

  /** The statements that delete old guard rows. */
  public PruningSql pruning() {
    throw new UnsupportedOperationException("Needs a supported database");
  }

  String lockRowClause(SqlBatch batch) {
    return sql.forShare();
  }

  /** Adds a search of the catalog. A query of a missing table would log an error, or abort. */
  public void findTable(SqlBatch batch, String table, Runnable ifFound) {}

  /** Like {@link #findTable}, regardless of the snapshot. Returns false if that is impossible. */
  public boolean findNewTable(SqlBatch batch, String table, Runnable ifFound) {
    return false;
  }

  /**
   * Whether a restore may be about to create a missing table. {@code dropped} if it has existed.
   */
  public boolean awaitsRestore(SqlRunner runner, RestoreTools tools, boolean dropped)
      throws SQLException {
    return false;
  }

  // Transactions.

  /** The statements for the database's own named locks; null if it has none. */
  public @Nullable NamedLockSql namedLocks() {
    return null;
  }

  /**
   * Asks the server, if it can tell. Otherwise it gets only JDBC calls, which a wrapper can ignore.
   *
   * @param anyIsWork whether any open transaction may be reported as work
   */
  public ServerTransaction findTransaction(SqlRunner runner, boolean anyIsWork)
      throws SQLException {
    return ServerTransaction.of(ServerTransaction.Content.NOTHING);
  }

  /**
   * The session id that the driver was greeted with, if the pool holds the driver's own connection
   * to a single host. Null otherwise, or if knowing that would save no round trip.
   */
  public @Nullable Object directSessionId(Connection pooled) throws SQLException {
    return null;
  }

  /** Undoes what {@link #findTransaction} has left on an idle connection. */
  public void afterFindingNothing(SqlRunner runner) throws SQLException {}

  /** Adds what keeps a transaction on the primary. It may be a fenced call's mark too. */
  public void prepareTransaction(SqlBatch batch) {}

  /** Adds a statement that sets a {@link TransactionMark}, with {@link Trait#LOCAL_SETTINGS}. */
  void setMark(SqlBatch batch, String name) {}

  /** The query for whether that mark is set. */
  String markQuery(String name) {
    throw new UnsupportedOperationException("Needs LOCAL_SETTINGS");
  }

  /** The statement with which Holdfast's own transactions begin in a batch, if they need one. */
  public @Nullable String beginOwnTransaction() {
    return null;
  }

  /** Adds a query for the transaction's id, if other sessions can ask whether that has ended. */
  public void readTransactionId(SqlBatch batch, LongConsumer id) {}

  /** The session's number of writing statements, with {@link Trait#COUNTS_WRITES}. */
  public OptionalLong countWrites(Connection connection) throws SQLException {
    return OptionalLong.empty();
  }

  /** Makes the server end a transaction that stays idle, and so release its row locks. */
  public void limitIdle(SqlBatch batch, Duration idle) {}

  /** Undoes {@link #limitIdle} where it outlasts the transaction. Idempotent. */
  public void restoreIdle(Connection connection) throws SQLException {}

  /** Whether the connection has the read-only flag, but could write with auto-commit on. */
  public boolean ignoresReadOnlyFlag(Connection connection) throws SQLException {
    return false;
  }

  /** Whether the driver itself refuses writes while the connection has the read-only flag. */
  public boolean enforcesReadOnlyFlag(Connection connection) throws SQLException {
    return false;
  }

  /**
   * The connection on which to call commit and rollback; null to send their SQL text. No wrapper
   * can ignore that, so it needs a {@link #findTransaction} that can tell.
   */
  @Nullable Connection driverThatEnds(Connection connection) throws SQLException {
    return connection;
  }

  // Replicas.

  /** Makes a router send a query without a FROM clause to the primary. */
  public String onPrimary(String query) {
    return query;
  }

  /** A condition that is true if the server is read-only, or the session by default. */
  public String isReadOnlySession() {
    return sql.isReadOnlyServer();
  }

  /** The server's identity, replication id and database, and whether it subscribes to the table. */
  public long[] describeServer(SqlRunner runner, String guardTable) throws SQLException {
    return new long[4];
  }

  /** Whether the server receives changes from another, or once did. */
  public boolean replicates(SqlRunner runner) throws SQLException {
    return false;
  }

  /** A weaker test, for a user who is denied the answer of {@link #replicates}. */
  public boolean showsSignsOfReplication(SqlRunner runner) throws SQLException {
    return false;
  }

  // Batches.

  /** Whether several statements can share a round trip. */
  boolean pipelines(Connection connection) throws SQLException {
    return false;
  }

  /** Called when a batch limits its lock waits, before its further statements. */
  void limitLockWait(SqlBatch batch, Duration wait) {}

  void send(SqlBatch batch) throws SQLException {
    batch.sendSteps();
  }

  boolean canPrepare(String statement) {
    return true;
  }

  /** Returns the SQL of one round trip, and adds a step for each result that it will return. */
  String join(SqlBatch batch, List<Step> part, List<Step> answered) throws SQLException {
    answered.addAll(part);
    return part.get(0).sql();
  }

  // Errors.

  /** Whether a timeout of the server or the driver has ended a statement that locks rows. */
  public boolean isLockTimeout(SQLException error) {
    return false;
  }

  public boolean isMissingTable(SQLException error) {
    return false;
  }

  /** Whether the next statement may silently begin a new transaction. */
  public boolean mayHaveRolledBack(SQLException error) {
    return !has(Trait.ERRORS_ABORT) && isConflict(error);
  }

  /** Whether the open transaction has all its work after this lock timeout, and can continue. */
  public boolean survives(SqlRunner runner, SQLException timeout) throws SQLException {
    return true;
  }

  /** Whether {@link #raiseToken} failed because another transaction has inserted the row first. */
  public boolean isLostInsertRace(SQLException error) {
    return false;
  }

  /** Whether LOCK TABLES is in effect, and denies access to all other tables. */
  public boolean isHiddenByTableLocks(SQLException error) {
    return false;
  }

  boolean isMissingSavepoint(SQLException error) {
    return false;
  }

  /** PostgreSQL's ON CONFLICT or InnoDB's FORCE INDEX has not found its key. */
  public static boolean isMissingKey(SQLException error) {
    return hasState(error, "42P10") || error.getErrorCode() == 1176;
  }

  /** A missing table or privilege. */
  public static boolean isAccessError(SQLException error) {
    // 42P05 is a prepared statement that another client of a pooler has left.
    return hasState(error, "42") && !isMissingKey(error) && !hasState(error, "42P05");
  }

  /** An earlier error has aborted the transaction: see {@link Trait#ERRORS_ABORT}. */
  public static boolean isAborted(SQLException error) {
    return hasState(error, "25P02");
  }

  /** A deadlock or serialization failure. */
  public static boolean isConflict(SQLException error) {
    return hasState(error, "40") || isSnapshotConflict(error);
  }

  /** MariaDB's serialization failure, which lacks the standard SQLState. */
  public static boolean isSnapshotConflict(SQLException error) {
    return error.getErrorCode() == 1020 && hasState(error, "HY000");
  }

  /** Whether the SQLState is, or begins with, the given one. */
  public static boolean hasState(SQLException error, String prefix) {
    return String.valueOf(error.getSQLState()).startsWith(prefix);
  }

  /** The servers store their timeouts in 32 bits, and take zero for no limit. */
  static int millis(Duration duration) {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(1, duration.toMillis()));
  }

  /** Rounds up. */
  static int seconds(Duration duration) {
    return (int) ((millis(duration) + 999L) / 1000);
  }
}
