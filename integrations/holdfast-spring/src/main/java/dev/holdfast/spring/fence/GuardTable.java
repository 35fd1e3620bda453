package dev.holdfast.spring.fence;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * Verifies fencing tokens against the table of a {@link JdbcGuard}, which has one row per lock with
 * the highest accepted token. To <em>record</em> a token is to store it in that row, after which
 * earlier lock holders can no longer commit. Nothing about a database is cached, because one data
 * source may route to several databases. Immutable.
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

  /** Whether the database reports that the table does not exist. Requires auto-commit. */
  boolean isMissing(Connection connection) throws SQLException {
    SqlDialect dialect = SqlDialect.of(connection);
    return dialect != null && dialect.supportsSqlStore() && !dialect.existsNow(connection, name());
  }

  @Override
  public void beforeRouting(FencedCall call, DataSource source) throws SQLException {
    Replicas.recordIfNeeded(this, call, source);
  }

  @Override
  public Plan recordTokens(FencedCall call, FirstUse use) throws SQLException {
    return Plan.guardTableOnly(recordTokens(call, use, true));
  }

  @Override
  public boolean isVisible(FencedCall innermost, FirstUse use, Plan plan) throws SQLException {
    SqlDialect dialect = Objects.requireNonNull(SqlDialect.of(use.connection()));
    for (FencedCall call : innermost.callChain) {
      Row row = Replicas.poll(use, () -> read(call, dialect, use.connection()));
      if (!Replicas.hasCaughtUp(call, row)) {
        return false;
      }
    }
    return true;
  }

  /** Records the tokens if the connection leads to a writable database with the table. */
  void recordIfWritable(FencedCall call, Connection connection, DataSource source)
      throws SQLException {
    recordTokens(call, new FirstUse(connection, source, false, null, false), false);
  }

  private Access recordTokens(FencedCall innermost, FirstUse use, boolean willRead)
      throws SQLException {
    Connection connection = use.connection();
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null) {
      if (use.isWrite()) {
        throw unsupported(innermost, connection);
      }
      return Access.UNGUARDED;
    }
    // Use auto-commit, so that reading the row takes no lock and leaves no snapshot open, whatever
    // the isolation level.
    try (var unused = withAutoCommit(connection, true)) {
      Access access = Access.WRITABLE;
      for (FencedCall call : innermost.callChain) {
        Row row = readOrCreate(call, dialect, use);
        if (row == null) {
          return Access.UNGUARDED;
        }
        boolean readOnly = use.isRouted() || row.serverIsReadOnly();
        if (!readOnly && call.exclusive && row.token() == call.lease.fencingToken()) {
          call.recordedRow = row;
        } else if (readOnly || !tryRecordToken(call, dialect, use, row)) {
          access = row.serverIsReadOnly() ? Access.REPLICA : Access.READ_ONLY;
          if (willRead) {
            Replicas.awaitCatchUp(this, call, use, row, () -> read(call, dialect, connection));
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
  private @Nullable Row readOrCreate(FencedCall call, SqlDialect dialect, FirstUse use)
      throws SQLException {
    Connection connection = use.connection();
    try {
      return read(call, dialect, connection);
    } catch (SQLException error) {
      if (!dialect.isMissingTable(error)) {
        throw error;
      }
      if (use.isRouted() && call.recordedRow != null) {
        // The primary has the table, so this is a replica that has not received it yet. Return an
        // empty row, which makes the call wait for the replica to catch up.
        return new Row(0, 0, false);
      }
      if (tryToCreate(dialect, use, error)) {
        return read(call, dialect, connection);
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

  private Row read(FencedCall call, SqlDialect dialect, Connection connection) throws SQLException {
    String sql =
        "SELECT (SELECT token FROM %2$s WHERE resource = ?),"
            + " (SELECT checks FROM %2$s WHERE resource = ?), %1$s";
    return query(
        call,
        dialect,
        connection,
        dialect.onPrimary(sql.formatted(dialect.readOnlyExpression, guard.table())));
  }

  /** Waits for a commit in progress, and locks the row without changing it. */
  private Row lockRow(FencedCall call, SqlDialect dialect, Connection connection)
      throws SQLException {
    String sql = "SELECT token, checks, 0 FROM " + guard.table() + " WHERE resource = ?";
    return query(call, dialect, connection, sql + dialect.forUpdate());
  }

  private Row query(FencedCall call, SqlDialect dialect, Connection connection, String sql)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int index = StringUtils.countOccurrencesOf(sql, "?"); index > 0; index--) {
        dialect.bindName(statement, index, call.lease.name());
      }
      try (ResultSet rows = statement.executeQuery()) {
        Row row =
            rows.next()
                ? new Row(rows.getLong(1), rows.getLong(2), rows.getBoolean(3))
                : new Row(0, 0, false);
        long token = call.lease.fencingToken();
        if (row.token() > token) {
          throw call.reject(
              new StaleTokenException(
                  call.lease.name(), "table " + guard.table(), token, row.token()));
        }
        return row;
      }
    }
  }

  /**
   * Commits the token in a transaction of its own. Returns false if this connection is not allowed
   * to write.
   */
  private boolean tryRecordToken(FencedCall call, SqlDialect dialect, FirstUse use, Row currentRow)
      throws SQLException {
    Connection connection = use.connection();
    if (isReadOnlyPool(use)) {
      return false;
    }
    try (var unusedReadOnlyReset = makeWritable(use);
        var unusedAutoCommitReset = withAutoCommit(connection, false)) {
      for (int attempt = 1; ; attempt++) {
        try (var unusedIdleTimeoutReset = call.setup.limitIdleTime(connection, call.lockRows());
            SqlDialect.Reset unusedRollback = connection::rollback) {
          Row row =
              checkAndLockRow(
                  call, dialect, connection, call.exclusive || currentRow.checks() == 0, true);
          connection.commit();
          call.recordedRow = row;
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
      FencedCall call,
      SqlDialect dialect,
      Connection connection,
      boolean update,
      boolean ownTransaction)
      throws SQLException {
    String name = call.lease.name();
    long token = call.lease.fencingToken();
    try (var unused = dialect.limitLockWait(connection, call.maxWait, ownTransaction)) {
      if (!update) {
        Row row = lockRow(call, dialect, connection);
        if (row.checks() > 0 && (!call.exclusive || row.token() == token)) {
          return row;
        }
      }
      if (call.exclusive) {
        guard.check(connection, name, token);
        return new Row(token, 0, false);
      }
      guard.checkReader(connection, name, token);
      return lockRow(call, dialect, connection);
    } catch (StaleTokenException stale) {
      throw call.reject(stale);
    } catch (SQLException error) {
      if (dialect.isLockTimeout(error)) {
        throw call.rejectAsTimedOut(
            "another transaction has locked its row in "
                + guard.table()
                + ". If that is a paused holder's, holdfast.fencing.idle-timeout ends it");
      }
      throw error;
    }
  }

  @Override
  public Plan recordTokensInTransaction(
      FencedCall innermost, Connection connection, Recorded earlier) throws SQLException {
    List<FencedCall> calls = innermost.callChain.skip(earlier.callsInGuardTable());
    checkAll(innermost, calls, connection, call -> true);
    return Plan.guardTableOnly(Access.WRITABLE);
  }

  /**
   * Checks the tokens and locks their rows. For an exclusive lock, also updates the row unless
   * {@code skipRowUpdate} forbids it.
   *
   * <p>The update has two purposes. Above READ COMMITTED, a {@link JdbcGuard} that waits for the
   * row can detect that its snapshot predates this commit only if the row was modified. The update
   * also increments the {@code checks} counter, which shows whether a replica has received this
   * commit.
   */
  @Override
  public void beforeCommit(
      FencedCall innermost, Connection connection, Plan plan, Predicate<FencedCall> skipRowUpdate)
      throws SQLException {
    checkAll(
        innermost,
        innermost.callChain,
        connection,
        call -> call.exclusive && !skipRowUpdate.test(call));
  }

  private void checkAll(
      FencedCall innermost,
      List<FencedCall> calls,
      Connection connection,
      Predicate<FencedCall> update)
      throws SQLException {
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null) {
      throw unsupported(innermost, connection);
    }
    for (FencedCall call : calls) {
      try {
        checkAndLockRow(call, dialect, connection, update.test(call), false);
      } catch (SQLException error) {
        if (SqlDialect.isConflict(error) || SqlDialect.isAccessError(error)) {
          connection.rollback();
        }
        if (SqlDialect.isConflict(error)) {
          // Above READ COMMITTED, the conflict may mean that a later holder has recorded its token.
          // Read the row again in a new transaction; read() rejects the call if that is so.
          try (SqlDialect.Reset unused = connection::rollback) {
            read(call, dialect, connection);
          }
        }
        throw translateSetupError(call, dialect, connection, error);
      }
    }
  }

  private static RuntimeException unsupported(FencedCall call, Connection connection)
      throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    return call.rejectAsUnfenceable(
        "it writes to " + product + ", not to PostgreSQL, MariaDB, MySQL, H2 or SQLite", null);
  }

  private SQLException translateSetupError(
      FencedCall call, SqlDialect dialect, Connection connection, SQLException error)
      throws SQLException {
    if (dialect.isHiddenByTableLocks(error)) {
      throw call.rejectAsUnfenceable(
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
    // Name the database by its catalog, because the URL may contain a password.
    String database = "database '" + connection.getCatalog() + "'";
    throw call.rejectAsUnfenceable(
        "the guard table " + guard.table() + " " + advice.formatted(database), error);
  }

  static SqlDialect.Reset withAutoCommit(Connection connection, boolean on) throws SQLException {
    if (connection.getAutoCommit() == on) {
      return SqlDialect.NO_RESET;
    }
    connection.setAutoCommit(on);
    return () -> connection.setAutoCommit(!on);
  }

  static SqlDialect.Reset makeWritable(FirstUse use) throws SQLException {
    if (!use.readOnly()) {
      return SqlDialect.NO_RESET;
    }
    use.connection().setReadOnly(false);
    return () -> use.connection().setReadOnly(true);
  }
}
