package dev.holdfast.guard.fence;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockLostException;
import dev.holdfast.sql.IdleTimeout;
import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A connection to a supported database, with the steps that {@link Opening} and {@link Closing}
 * share. Auto-commit is off. Confined to the connection's thread.
 */
final class Session {

  /** The tables that the catalog lists, among the guard table and the lock tables. */
  record Survey(Set<String> tables, boolean readOnlyServer) {}

  final Fencer fencer;
  final GuardTable table;
  final Connection connection;
  final SqlDialect dialect;
  final Address address;
  final Fencer.Hint hint;
  final Ownership ownership;
  final Primaries primaries = new Primaries(this);
  final WriteWatch writes = new WriteWatch(this);

  /** Whether an idle timeout may have to be restored. */
  private boolean idleLimited;

  Session(Fencer fencer, Connection lent, SqlDialect dialect) throws SQLException {
    this.fencer = fencer;
    this.table = fencer.table;
    this.connection = ShardingSphere.physical(lent);
    this.dialect = dialect;
    this.address = Address.of(connection);
    this.hint = fencer.hint(address);
    this.ownership = new Ownership(this, lent);
  }

  void run(Consumer<SqlBatch> builder) throws SQLException {
    SqlBatch.run(connection, dialect, hint.batchesRefused, builder);
  }

  /** Runs a query for one condition. No row counts as true. */
  boolean ask(String query) throws SQLException {
    AtomicBoolean answer = new AtomicBoolean();
    run(batch -> batch.query(query, row -> answer.set(row.length == 0 || row[0] != 0)));
    return answer.get();
  }

  /** Whether the SQL store runs on this product, which also has a catalog that we can query. */
  boolean canHaveLockRows() {
    return dialect == SqlDialect.POSTGRESQL || dialect.isInnoDb();
  }

  static LockRow lockRow(Claim claim) {
    return Objects.requireNonNull(claim.lockRow());
  }

  /** The tables of those claims' lock rows that this database could have. */
  Set<String> lockTables(List<Claim> claims) {
    Set<String> tables = new HashSet<>();
    for (Claim claim : claims) {
      LockRow row = canHaveLockRows() ? claim.lockRow() : null;
      if (row != null) {
        tables.add(row.table());
      }
    }
    return tables;
  }

  /** The claims whose lock rows would be in one of these tables. */
  List<Claim> withLockRowIn(Set<String> tables, List<Claim> claims) {
    return claims.stream()
        .filter(it -> canHaveLockRows() && it.lockRow() != null)
        .filter(it -> tables.contains(lockRow(it).table()))
        .toList();
  }

  /** Queries the catalog. Causes no error, so it is also safe in the application's transaction. */
  Survey survey(Set<String> lockTables, boolean commit) throws SQLException {
    Set<String> found = new HashSet<>();
    AtomicBoolean readOnly = new AtomicBoolean();
    run(
        batch -> {
          batch.query(
              dialect.onPrimary("SELECT " + dialect.isReadOnlyServer()),
              row -> readOnly.set(row[0] != 0));
          if (canHaveLockRows()) {
            batch.findTable(table.name, () -> found.add(table.name));
            lockTables.forEach(name -> batch.findTable(name, () -> found.add(name)));
          }
          if (commit) {
            ownership.commit(batch);
          }
        });
    return new Survey(found, readOnly.get());
  }

  /**
   * Whether the guard table exists.
   *
   * @throws SQLException an access error if InnoDB hides it from this user, whether or not it
   *     exists
   */
  boolean hasGuardTable(Survey survey) throws SQLException {
    return survey.tables().contains(table.name)
        || (dialect != SqlDialect.POSTGRESQL && answersForGuardTable());
  }

  /** Queries the table itself. Not for PostgreSQL, where a failure aborts the transaction. */
  boolean answersForGuardTable() throws SQLException {
    try {
      run(batch -> batch.query("SELECT 1 FROM " + table.name + " WHERE 1 = 0", row -> {}));
      return true;
    } catch (SQLException error) {
      if (dialect.isMissingTable(error)) {
        return false;
      }
      throw error;
    }
  }

  /** Whether lock rows alone can fence the claims, provided that no guard table exists. */
  boolean lockRowsSuffice(int lockRows, List<Claim> claims) {
    return !fencer.guardTableRequired && lockRows == claims.size();
  }

  /**
   * The configured idle timeout. Without one, lock rows need the session TTL, because nobody can
   * acquire a lock while an idle transaction has locked its row.
   */
  Duration idleTimeout(List<Claim> lockRows) {
    return fencer.idleTimeout.isZero() && !lockRows.isEmpty()
        ? Collections.min(lockRows.stream().map(it -> lockRow(it).sessionTtl()).toList())
        : fencer.idleTimeout;
  }

  /**
   * Limits the transaction's idle time, and keeps it on the primary: Pgpool-II stops balancing a
   * transaction at its first SET or FOR UPDATE.
   */
  void prepareTransaction(SqlBatch batch, Duration idle) {
    if (dialect == SqlDialect.POSTGRESQL) {
      // Unlike a query, this takes no snapshot before SET TRANSACTION or LOCK TABLE.
      batch.execute(Ownership.SET_MARK);
    }
    limitIdle(batch, idle);
  }

  void limitIdle(SqlBatch batch, Duration idle) {
    if (!idle.isZero()) {
      idleLimited = true;
      IdleTimeout.limit(batch, idle);
    }
  }

  /** Prepares the application's transaction right after the opening's last commit. */
  void beginWork(SqlBatch batch, Span span, List<Claim> lockRows) {
    if (span == Span.OPEN_ENDED && dialect.isInnoDb()) {
      // Otherwise a second borrower would not see a transaction that has only set a savepoint.
      ownership.start(batch, "");
    }
    prepareTransaction(batch, span == Span.OPEN_ENDED ? Duration.ZERO : idleTimeout(lockRows));
    if (span != Span.STATEMENT) {
      ownership.mark(batch);
    }
  }

  /** Follows the batch of {@link #beginWork}. */
  void finishBeginning(Span span) throws SQLException {
    if (span != Span.STATEMENT) {
      ownership.finishMark();
    }
  }

  void restoreIdleTimeout() throws SQLException {
    if (idleLimited) {
      idleLimited = false;
      IdleTimeout.restore(connection, dialect);
    }
  }

  /** Rejects the claim if a later holder has recorded its token. */
  void requireCurrent(Claim claim, GuardTable.Row row) {
    if (row.token() > claim.lease.fencingToken()) {
      throw claim.reject(Rejections.explain(claim.lease, row.token(), table, connection));
    }
  }

  /** A row lacks the grant in another database, on a lagging replica, and for a lost lease. */
  static void requireHeldInStore(Claim claim) {
    try {
      lockRow(claim).requireHeldInStore();
    } catch (LockLostException | HoldfastException failure) {
      throw claim.reject(failure);
    }
  }

  /** Rejects the claim if the error is a timeout or is due to the setup. Otherwise returns it. */
  SQLException explain(Claim claim, SQLException error) throws SQLException {
    if (dialect.isLockTimeout(error)) {
      throw claim.rejectAsTimedOut(
          ("another transaction has locked its row in %s. That may be a paused holder's, which the fencing"
                  + " idle-timeout can end, or one that a wrapper has yet to commit")
              .formatted(tableNames(claim)));
    }
    if (dialect.isHiddenByTableLocks(error)) {
      throw claim.rejectAsUnfenceable(
          "LOCK TABLES hides " + tableNames(claim) + ". Lock rows with FOR UPDATE", error);
    }
    if (!SqlDialect.isAccessError(error)) {
      return table.explain(error);
    }
    LockRow row = claim.lockRow();
    if (row != null && String.valueOf(error.getMessage()).contains(unqualified(row.table()))) {
      throw claim.rejectAsUnfenceable(
          "the lock's table %s is not accessible to its transaction. %s"
              .formatted(
                  row.table(),
                  dialect.isMissingTable(error)
                      ? "It is missing there, as during a restore"
                      : "Grant SELECT and UPDATE on it"),
          error);
    }
    throw claim.rejectAsUnfenceable(
        dialect.isMissingTable(error)
            ? missingGuardTable()
            : guardTableProblem(
                "is not accessible in %s. Create it with a migration, and grant SELECT, INSERT and"
                    + " UPDATE on it"),
        error);
  }

  private String tableNames(Claim claim) {
    LockRow row = claim.lockRow();
    return row == null ? table.name : row.table() + " or " + table.name;
  }

  static String unqualified(String table) {
    return table.substring(table.indexOf('.') + 1);
  }

  String missingGuardTable() throws SQLException {
    return guardTableProblem(
        switch (fencer.creation) {
          case ALWAYS -> "is missing in %s and cannot be created here. Create it with a migration";
          case ON_REQUEST ->
              "is missing in %s. Create it with a migration, or call FencedDatabase.createGuardTable()";
          case NEVER, IN_MEMORY_H2 ->
              "is missing in %s. Create it with a migration, or set holdfast.jdbc.initialize-schema=always";
        });
  }

  private String guardTableProblem(String format) throws SQLException {
    // Name the database by its catalog, because the URL may contain a password.
    String database = "database '" + connection.getCatalog() + "'";
    return "the guard table " + table.name + " " + format.formatted(database);
  }
}
