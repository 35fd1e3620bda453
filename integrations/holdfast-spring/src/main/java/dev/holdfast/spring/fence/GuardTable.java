package dev.holdfast.spring.fence;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Verifies fencing tokens against the table of a {@link JdbcGuard}, which has one row per lock with
 * the highest accepted token. Each {@link Fence} is one call of a {@code @Locked(fenced = true)}
 * method. Nothing about a database is cached, because one data source may lead to several.
 * Immutable.
 */
final class GuardTable implements CommitCheck {

  /**
   * A lock's row: its highest accepted token, and {@code checks}, a modification counter that is 0
   * if the row is missing.
   */
  record Row(long token, long checks, boolean serverIsReadOnly) {}

  private static final int MAX_ATTEMPTS = 3;

  private final JdbcGuard guard;
  private final InitializeSchema schemaInitialization;

  GuardTable(JdbcGuard guard, InitializeSchema schemaInitialization) {
    this.guard = guard;
    this.schemaInitialization = schemaInitialization;
  }

  String name() {
    return guard.table();
  }

  /** Creates the table if the settings enable that for this database. Requires auto-commit. */
  boolean create(Connection connection) throws SQLException {
    boolean enabled =
        schemaInitialization == InitializeSchema.ALWAYS
            || (schemaInitialization == InitializeSchema.EMBEDDED
                && String.valueOf(connection.getMetaData().getURL()).startsWith("jdbc:h2:mem:"));
    if (enabled) {
      guard.createTable(connection);
    }
    return enabled;
  }

  @Override
  public void beforeRouting(Fence fence, DataSource source) throws SQLException {
    Replicas.recordIfNeeded(this, fence, source);
  }

  @Override
  public Plan recordTokens(Fence fence, FirstUse use) throws SQLException {
    return Plan.guardTableOnly(recordTokens(fence, use, true));
  }

  /** Records the tokens if the connection leads to a writable database with the table. */
  void recordIfWritable(Fence fence, Connection connection, DataSource source) throws SQLException {
    recordTokens(fence, new FirstUse(connection, source, false, null, false), false);
  }

  private Access recordTokens(Fence innermost, FirstUse use, boolean willRead) throws SQLException {
    Connection connection = use.connection();
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null) {
      if (use.isWrite()) {
        throw unsupported(innermost, connection);
      }
      return Access.UNGUARDED;
    }
    // With auto-commit, reading the row takes no lock and leaves no snapshot, at any isolation.
    try (var unused = withAutoCommit(connection, true)) {
      Access access = Access.WRITABLE;
      for (Fence fence : innermost.callChain) {
        Row row = readOrCreate(fence, dialect, use);
        if (row == null) {
          return Access.UNGUARDED;
        }
        boolean readOnly = use.isRouted() || row.serverIsReadOnly();
        if (!readOnly && fence.exclusive && row.token() == fence.lease.fencingToken()) {
          fence.recordedRow = row;
        } else if (readOnly || !tryRecordToken(fence, dialect, use, row)) {
          access = row.serverIsReadOnly() ? Access.REPLICA : Access.READ_ONLY;
          if (willRead) {
            Replicas.awaitCatchUp(this, fence, use, row, () -> read(fence, dialect, connection));
          }
        }
      }
      return access;
    } catch (SQLException error) {
      throw translateSetupError(innermost, dialect, connection, error);
    }
  }

  /**
   * Reads the lock's row, first creating the table if necessary and allowed. Returns null if the
   * table is missing and the pending statement only reads.
   */
  private @Nullable Row readOrCreate(Fence fence, SqlDialect dialect, FirstUse use)
      throws SQLException {
    Connection connection = use.connection();
    try {
      return read(fence, dialect, connection);
    } catch (SQLException error) {
      if (!dialect.isMissingTable(error)) {
        throw error;
      }
      if (use.isRouted() && fence.recordedRow != null) {
        // The primary has the table, so this replica lags.
        return new Row(0, 0, false);
      }
      if (tryToCreate(dialect, use, error)) {
        return read(fence, dialect, connection);
      }
      if (use.isWrite()) {
        throw error;
      }
      return null;
    }
  }

  private boolean tryToCreate(SqlDialect dialect, FirstUse use, SQLException missing) {
    try {
      if (use.isRouted() || isReadOnlyPool(use) || dialect.isReadOnlyServer(use.connection())) {
        return false;
      }
      try (var unused = makeWritable(use)) {
        return create(use.connection());
      }
    } catch (SQLException refused) {
      missing.addSuppressed(refused);
      return false;
    }
  }

  /**
   * Whether the pool, rather than the application, has set the read-only flag, as is usual for
   * replicas.
   */
  static boolean isReadOnlyPool(FirstUse use) throws SQLException {
    return !use.readOnly() && use.connection().isReadOnly();
  }

  private Row read(Fence fence, SqlDialect dialect, Connection connection) throws SQLException {
    String sql =
        "SELECT g.token, g.checks, %s FROM (SELECT 1 AS one) d LEFT JOIN %s g ON g.resource = ?";
    return query(
        fence, dialect, connection, sql.formatted(dialect.readOnlyExpression, guard.table()));
  }

  /** Waits for a commit in progress, and locks the row without changing it. */
  private Row lockRow(Fence fence, SqlDialect dialect, Connection connection) throws SQLException {
    String sql = "SELECT token, checks, 0 FROM " + guard.table() + " WHERE resource = ?";
    return query(fence, dialect, connection, sql + dialect.forUpdate());
  }

  private Row query(Fence fence, SqlDialect dialect, Connection connection, String sql)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      dialect.bindName(statement, fence.lease.name());
      try (ResultSet rows = statement.executeQuery()) {
        Row row =
            rows.next()
                ? new Row(rows.getLong(1), rows.getLong(2), rows.getBoolean(3))
                : new Row(0, 0, false);
        long token = fence.lease.fencingToken();
        if (row.token() > token) {
          throw fence.reject(
              new StaleTokenException(
                  fence.lease.name(), "table " + guard.table(), token, row.token()));
        }
        return row;
      }
    }
  }

  /**
   * Commits the token in a transaction of its own. Returns false if this connection is not allowed
   * to write.
   */
  private boolean tryRecordToken(Fence fence, SqlDialect dialect, FirstUse use, Row currentRow)
      throws SQLException {
    Connection connection = use.connection();
    if (isReadOnlyPool(use)) {
      return false;
    }
    try (var unusedReadOnlyReset = makeWritable(use);
        var unusedAutoCommitReset = withAutoCommit(connection, false)) {
      for (int attempt = 1; ; attempt++) {
        try (var unusedIdleTimeoutReset = fence.setup.limitIdleTime(connection, fence.lockRows());
            SqlDialect.Reset unusedRollback = connection::rollback) {
          Row row =
              checkAndLockRow(
                  fence, dialect, connection, fence.exclusive || currentRow.checks() == 0, true);
          connection.commit();
          fence.recordedRow = row;
          return true;
        } catch (SQLException error) {
          if (SqlDialect.isAccessError(error) && !use.isWrite()) {
            return false;
          }
          if (attempt == MAX_ATTEMPTS || !SqlDialect.isConflict(error)) {
            throw error;
          }
        }
      }
    }
  }

  /**
   * Compares the token and locks its row until the transaction ends.
   *
   * @param update whether to write the row, as {@link JdbcGuard} does
   */
  private Row checkAndLockRow(
      Fence fence,
      SqlDialect dialect,
      Connection connection,
      boolean update,
      boolean ownTransaction)
      throws SQLException {
    String name = fence.lease.name();
    long token = fence.lease.fencingToken();
    try (var unused = dialect.limitLockWait(connection, fence.maxWait, ownTransaction)) {
      if (!update) {
        Row row = lockRow(fence, dialect, connection);
        if (row.checks() > 0 && (!fence.exclusive || row.token() == token)) {
          return row;
        }
      }
      if (fence.exclusive) {
        guard.check(connection, name, token);
        return new Row(token, 0, false);
      }
      guard.checkReader(connection, name, token);
      return lockRow(fence, dialect, connection);
    } catch (StaleTokenException stale) {
      throw fence.reject(stale);
    } catch (SQLException error) {
      if (dialect.isLockTimeout(error)) {
        throw fence.rejectAsTimedOut(
            "another transaction has locked its row in "
                + guard.table()
                + ". If that is a paused holder's, holdfast.fencing.idle-timeout ends it");
      }
      throw error;
    }
  }

  @Override
  public Plan recordTokensInTransaction(Fence innermost, Connection connection, Recorded earlier)
      throws SQLException {
    List<Fence> calls = innermost.callChain.skip(earlier.callsInGuardTable());
    checkAll(innermost, calls, connection, fence -> true);
    return Plan.guardTableOnly(Access.WRITABLE);
  }

  /**
   * Updates the row where possible. Above READ COMMITTED, a waiting {@link JdbcGuard} detects that
   * its snapshot predates this commit only if the row was modified. The update also shows how far a
   * replica has caught up.
   */
  @Override
  public void beforeCommit(
      Fence innermost, Connection connection, Plan plan, Predicate<Fence> skipRowUpdate)
      throws SQLException {
    checkAll(
        innermost,
        innermost.callChain,
        connection,
        fence -> fence.exclusive && !skipRowUpdate.test(fence));
  }

  private void checkAll(
      Fence innermost, List<Fence> calls, Connection connection, Predicate<Fence> update)
      throws SQLException {
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null) {
      throw unsupported(innermost, connection);
    }
    for (Fence fence : calls) {
      try {
        checkAndLockRow(fence, dialect, connection, update.test(fence), false);
      } catch (SQLException error) {
        if (SqlDialect.isConflict(error) || SqlDialect.isAccessError(error)) {
          connection.rollback();
        }
        if (SqlDialect.isConflict(error)) {
          // Above READ COMMITTED, a successor's token surfaces as a serialization failure.
          try (SqlDialect.Reset unused = connection::rollback) {
            read(fence, dialect, connection);
          }
        }
        throw translateSetupError(fence, dialect, connection, error);
      }
    }
  }

  private static RuntimeException unsupported(Fence fence, Connection connection)
      throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    return fence.rejectAsUnfenceable(
        "it writes to " + product + ", not to PostgreSQL, MariaDB, MySQL, H2 or SQLite", null);
  }

  private SQLException translateSetupError(
      Fence fence, SqlDialect dialect, Connection connection, SQLException error)
      throws SQLException {
    if (dialect.isHiddenByTableLocks(error)) {
      throw fence.rejectAsUnfenceable(
          "LOCK TABLES hides the guard table. Lock rows with FOR UPDATE", error);
    }
    boolean missing = dialect.isMissingTable(error);
    if (!missing && !SqlDialect.isAccessError(error)) {
      return error;
    }
    String advice =
        !missing
            ? "is not accessible in %s. Create it with a migration, and grant SELECT, INSERT and"
                + " UPDATE on it"
            : schemaInitialization == InitializeSchema.ALWAYS
                ? "is missing in %s and cannot be created here. Create it with a migration"
                : "is missing in %s. Create it with a migration, or set"
                    + " holdfast.jdbc.initialize-schema=always";
    // Not the URL, which may contain a password.
    String database = "database '" + connection.getCatalog() + "'";
    throw fence.rejectAsUnfenceable(
        "the guard table " + guard.table() + " " + advice.formatted(database), error);
  }

  static SqlDialect.Reset withAutoCommit(Connection connection, boolean on) throws SQLException {
    if (connection.getAutoCommit() == on) {
      return SqlDialect.NO_RESET;
    }
    connection.setAutoCommit(on);
    return () -> connection.setAutoCommit(!on);
  }

  private static SqlDialect.Reset makeWritable(FirstUse use) throws SQLException {
    if (!use.readOnly()) {
      return SqlDialect.NO_RESET;
    }
    use.connection().setReadOnly(false);
    return () -> use.connection().setReadOnly(true);
  }
}
