package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.replica.Primaries;
import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlRunner;
import dev.holdfast.sql.SqlSavepoint;
import dev.holdfast.sql.Trait;
import dev.holdfast.sql.TransactionMark;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One transaction's connection, with the parts and steps that {@link Opening} and {@link
 * CommitCheck} share. Auto-commit is off. Confined to the connection's thread.
 */
final class Session {

  /** The tables that the catalog lists, among the guard table and the lock tables. */
  record Survey(Set<String> tables, boolean readOnlyServer) {}

  final Fencer fencer;
  final GuardTable table;
  final Connection connection;
  final SqlDialect dialect;

  /** Null for an unsupported database. */
  final @Nullable DatabaseAddress address;

  final DatabaseHints hint;
  final SqlRunner runner;
  final TransactionMark mark;
  final Ownership ownership;
  final Primaries primaries;
  final Preparation preparation = new Preparation(this);
  final WriteWatch writes = new WriteWatch(this);

  /** Seata passes only the queries for MySQL's lock rows on unchanged. */
  final boolean parsedBySeata;

  /** Whether a call has joined the transaction, which must outlive a failure to prove that call. */
  boolean joined;

  /** Whether {@link LateOpening} has stored a token, and so locked its row. */
  boolean storedLate;

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  Session(Fencer fencer, Connection lent, SqlDialect dialect) throws SQLException {
    this.fencer = fencer;
    this.table = fencer.table;
    boolean supported = dialect.isSupported();
    this.connection = supported ? ParsingWrappers.physical(lent) : lent;
    this.parsedBySeata = supported && connection == lent && ParsingWrappers.isParsedBySeata(lent);
    if (parsedBySeata && !dialect.has(Trait.SEATA_PASSES_LOCK_ROWS)) {
      throw new SQLFeatureNotSupportedException(ParsingWrappers.SEATA_IS_HIDDEN);
    }
    this.dialect = dialect;
    this.address = supported ? DatabaseAddress.of(connection) : null;
    this.hint = address == null ? new DatabaseHints() : fencer.hint(address);
    this.runner = new SqlRunner(connection, dialect, hint.batchesRefused);
    this.mark = new TransactionMark(runner, connection, TransactionMark.FENCED_CALL);
    this.primaries = new Primaries(runner, table.name, hint.servers);
    this.ownership = new Ownership(runner, mark, lent);
  }

  void run(Consumer<SqlBatch> builder) throws SQLException {
    runner.run(builder);
  }

  /** Runs a step whose failure must leave the transaction usable. */
  <T> T withoutAborting(SqlSupplier<T> step) throws SQLException {
    if (!dialect.has(Trait.ERRORS_ABORT) || !joined) {
      return step.get();
    }
    try (SqlSavepoint savepoint = SqlSavepoint.set(connection)) {
      T result = step.get();
      savepoint.keep();
      return result;
    }
  }

  /** The tables of those claims' lock rows that this database could have. */
  Set<String> lockTables(List<Claim> claims) {
    Set<String> tables = new HashSet<>();
    for (Claim claim : claims) {
      LockRow row = dialect.has(Trait.LOCK_ROWS) ? claim.lockRow() : null;
      if (row != null) {
        tables.add(row.table());
      }
    }
    return tables;
  }

  /** The claims whose lock rows would be in one of these tables. */
  List<Claim> withLockRowIn(Set<String> tables, List<Claim> claims) {
    return claims.stream()
        .filter(it -> dialect.has(Trait.LOCK_ROWS) && it.lockRow() != null)
        .filter(it -> tables.contains(it.requireLockRow().table()))
        .toList();
  }

  /** Queries the catalog. Causes no error, so it is also safe in the application's transaction. */
  Survey survey(Set<String> lockTables, boolean commit) throws SQLException {
    Set<String> found = new HashSet<>();
    AtomicBoolean readOnly = new AtomicBoolean();
    run(batch -> {
      batch.query(
          dialect.onPrimary("SELECT " + dialect.isReadOnlySession()),
          row -> readOnly.set(row[0] != 0));
      dialect.findTable(batch, table.name, () -> found.add(table.name));
      lockTables.forEach(name -> dialect.findTable(batch, name, () -> found.add(name)));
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
        || (!dialect.has(Trait.ERRORS_ABORT) && answersForGuardTable());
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

  /** Rejects the claim if the error is a timeout or is due to the setup. Otherwise returns it. */
  SQLException explain(Claim claim, SQLException error) throws SQLException {
    if (dialect.isLockTimeout(error)) {
      throw claim.rejectAsTimedOut(lockedRow(claim));
    }
    if (dialect.isHiddenByTableLocks(error)) {
      throw claim.rejectAsUnfenceable(
          "LOCK TABLES hides " + tableNames(claim) + ". Lock rows with FOR UPDATE", error);
    }
    if (!SqlDialect.isAccessError(error)) {
      return table.explain(dialect, error);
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

  /** The reason for a timeout. */
  String lockedRow(Claim claim) {
    return ("another transaction has locked its row in %s. That may be a paused holder's, which the fencing"
            + " idle-timeout can end, or one that a wrapper has yet to commit")
        .formatted(tableNames(claim));
  }

  private String tableNames(Claim claim) {
    LockRow row = claim.lockRow();
    return row == null ? table.name : row.table() + " or " + table.name;
  }

  static String unqualified(String table) {
    return table.substring(table.indexOf('.') + 1);
  }

  String missingGuardTable() {
    return guardTableProblem(
        switch (fencer.creation) {
          case ALWAYS -> "is missing in %s and cannot be created here. Create it with a migration";
          case ON_REQUEST ->
              "is missing in %s. Create it with a migration, or call FencedDatabase.createGuardTable()";
          case NEVER, IN_MEMORY_H2 ->
              "is missing in %s. Create it with a migration, or set holdfast.jdbc.initialize-schema=always";
        });
  }

  private String guardTableProblem(String format) {
    return "the guard table " + table.name + " " + format.formatted(address);
  }
}
