package dev.holdfast.spring.fence;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.spring.FencedRollbackException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * Fences a commit against the {@linkplain LockRow lock's row} if the SQL store is in the
 * connection's database. All other cases are delegated to the {@link GuardTable}.
 *
 * <p>Locking the lock's row does not stop another writer that checks only the guard table. If the
 * database has a guard table, this class therefore checks both. Nothing about a database is cached,
 * because one data source may route to several databases, and the guard table may be created at any
 * time. Immutable.
 */
final class LockRowCheck implements CommitCheck {

  private static final Logger LOGGER = System.getLogger(LockRowCheck.class.getName());
  private static final Pattern SQL_STORE = Pattern.compile("(jdbc|postgres(ql)?|mariadb|mysql):");

  /**
   * The lock rows and tables that were found through a connection.
   *
   * @param visible the lock rows that show the call's grant, that is, show the call as a holder
   * @param notVisible the lock rows whose table exists but lacks the grant, although the lock is
   *     held. The connection is then to another database, or to a lagging replica
   */
  private record Findings(
      List<LockRow> visible,
      List<LockRow> notVisible,
      boolean hasGuardTable,
      boolean readOnlyServer) {}

  private final GuardTable guardTable;
  private final boolean guardTableRequired;

  /** {@code guardTableRequired} is true if the application has declared a JDBC guard bean. */
  LockRowCheck(GuardTable guardTable, boolean guardTableRequired) {
    this.guardTable = guardTable;
    this.guardTableRequired = guardTableRequired;
  }

  /**
   * Whether this is the address of a SQL store. The address is tested rather than the lease,
   * because calling {@link LockRow#of} would stop the lease from being handed directly to another
   * waiter in this process, even in another store.
   */
  static boolean isSqlStore(String address) {
    return SQL_STORE.matcher(address).lookingAt();
  }

  @Override
  public void beforeRouting(FencedCall call, DataSource source) throws SQLException {
    if (call.lockRows().isEmpty()) {
      guardTable.beforeRouting(call, source);
    } else if (Replicas.needsPrimary(call, call.recordedRow != null || call.lockRowsSuffice)) {
      Replicas.onPrimary(source, connection -> recordOnPrimary(call, connection, source));
    }
  }

  private void recordOnPrimary(FencedCall call, Connection connection, DataSource source)
      throws SQLException {
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect != null && dialect.supportsSqlStore()) {
      try (var unused = GuardTable.withAutoCommit(connection, true)) {
        if (lockRowsSuffice(call, inspect(call, dialect, connection))) {
          call.lockRowsSuffice = true;
          return;
        }
      }
    }
    guardTable.recordIfWritable(call, connection, source);
  }

  @Override
  public Plan recordTokens(FencedCall call, FirstUse use) throws SQLException {
    Connection connection = use.connection();
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null || !dialect.supportsSqlStore() || call.lockRows().isEmpty()) {
      return guardTable.recordTokens(call, use);
    }
    // Use auto-commit, so that no query takes a lock or reads from a snapshot that is older than
    // the grant.
    try (var unused = GuardTable.withAutoCommit(connection, true)) {
      Findings found = inspect(call, dialect, connection);
      boolean mayBeReplica =
          found.readOnlyServer() || use.isRouted() || GuardTable.isReadOnlyPool(use);
      boolean mayLag = !found.notVisible().isEmpty() || (use.isRouted() && call.lockRowsSuffice);
      if (mayBeReplica && mayLag && !found.hasGuardTable() && call.recordedRow == null) {
        found = awaitGrants(call, dialect, connection);
      }
      if (lockRowsSuffice(call, found)) {
        call.lockRowsSuffice |= !mayBeReplica;
        Access access =
            found.readOnlyServer()
                ? Access.REPLICA
                : mayBeReplica ? Access.READ_ONLY : Access.WRITABLE;
        return new Plan(access, found.visible(), false);
      }
      Access access = recordInGuardTable(call, use, found);
      if (access == Access.UNGUARDED && !found.notVisible().isEmpty()) {
        // The database has the lock table but not the grant, so it may be a lagging replica
        // although it accepts writes (MariaDB and MySQL replicas do by default). Wait for it to
        // catch up.
        awaitGrants(call, dialect, connection);
      }
      return new Plan(access, found.visible(), true);
    }
  }

  @Override
  public boolean isVisible(FencedCall call, FirstUse use, Plan plan) throws SQLException {
    Connection connection = use.connection();
    return plan.usesGuardTable()
        ? guardTable.isVisible(call, use, plan)
        : showsAllGrants(call, Objects.requireNonNull(SqlDialect.of(connection)), connection);
  }

  private Access recordInGuardTable(FencedCall call, FirstUse use, Findings found)
      throws SQLException {
    try {
      return guardTable.recordTokens(call, use).access();
    } catch (FencedRollbackException rejected) {
      if (rejected.getCause() instanceof StaleTokenException stale) {
        for (LockRow row : found.visible()) {
          warnIfTokenIsForeign(row, stale, use.connection());
        }
      }
      throw rejected;
    }
  }

  /**
   * Warns if the guard table has a higher token although the call still holds the lock. That token
   * must come from another lock store, so a retry would fail too.
   */
  private void warnIfTokenIsForeign(LockRow row, StaleTokenException stale, Connection connection)
      throws SQLException {
    if (row.call.lease.name().equals(stale.lockName()) && row.isVisible(connection)) {
      LOGGER.log(
          Level.WARNING,
          "Lock ''{0}'' is held, but its row in {1} has a higher token, which another lock store has"
              + " issued. Stop the writers that use that store, then delete the row",
          stale.lockName(),
          guardTable.name());
    }
  }

  /** Waits until the replica shows the grants. It then has the commits of all earlier holders. */
  private Findings awaitGrants(FencedCall call, SqlDialect dialect, Connection connection)
      throws SQLException {
    Replicas.await(
        call,
        () -> showsAllGrants(call, dialect, connection),
        pauseMillis -> {},
        "the read replica has not caught up with the primary, so it could return data that is older"
            + " than the lock. If this is not a replica of the lock's database, create the guard"
            + " table there, for example with holdfast.jdbc.initialize-schema=always");
    return inspect(call, dialect, connection);
  }

  private static boolean showsAllGrants(FencedCall call, SqlDialect dialect, Connection connection)
      throws SQLException {
    for (LockRow row : call.lockRows()) {
      if (!dialect.findTables(connection, List.of(row.table())).exists(row.table())
          || !row.isVisible(connection)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public Plan recordTokensInTransaction(FencedCall call, Connection connection, Recorded earlier)
      throws SQLException {
    SqlDialect dialect = SqlDialect.of(connection);
    if (dialect == null || !dialect.supportsSqlStore()) {
      return guardTable.recordTokensInTransaction(call, connection, earlier);
    }
    List<LockRow> newRows = FencedCall.lockRowsOf(call.callChain.skip(earlier.callCount()));
    List<LockRow> earlierRows = earlier.plan().lockRows();
    if (newRows.isEmpty() && earlierRows.isEmpty()) {
      return guardTable.recordTokensInTransaction(call, connection, earlier);
    }
    // It is safe to read the rows inside the open transaction, because it has no snapshot that is
    // older than the grants.
    Findings found = inspect(newRows, dialect, connection);
    boolean usesGuardTable =
        !lockRowsSuffice(call, found.hasGuardTable(), earlierRows.size() + found.visible().size());
    if (usesGuardTable) {
      guardTable.recordTokensInTransaction(call, connection, earlier);
    }
    if (earlierRows.isEmpty()) {
      return new Plan(Access.WRITABLE, found.visible(), usesGuardTable);
    }
    // Append to the earlier plan's list, because copying it for each lock would take quadratic
    // time.
    earlierRows.addAll(found.visible());
    return new Plan(Access.WRITABLE, earlierRows, usesGuardTable);
  }

  @Override
  public void beforeCommit(
      FencedCall call, Connection connection, Plan plan, Predicate<FencedCall> skipRowUpdate)
      throws SQLException {
    // Lock the guard rows first. If this transaction waited for them while it held a lock row, the
    // SQL store's own operations on that lock would be blocked too.
    if (plan.usesGuardTable()) {
      guardTable.beforeCommit(call, connection, plan, skipRowUpdate);
    }
    if (plan.lockRows().isEmpty()) {
      return;
    }
    SqlDialect dialect = Objects.requireNonNull(SqlDialect.of(connection));
    for (LockRow row : plan.lockRows().stream().sorted().toList()) {
      row.lock(connection, dialect);
    }
    if (!plan.usesGuardTable()) {
      requireNoGuardTable(call, dialect, connection);
    }
  }

  /**
   * Rejects the call if a guard table has been created meanwhile. The table lacks this call's
   * token, so writers that check only the table could commit during this transaction.
   */
  private void requireNoGuardTable(FencedCall call, SqlDialect dialect, Connection connection)
      throws SQLException {
    String guard = guardTable.name();
    try {
      if (dialect.existsNow(connection, guard)) {
        throw call.rejectAsRetryable(
            "the guard table " + guard + " was created during its transaction");
      }
    } catch (SQLException error) {
      if (!SqlDialect.isAccessError(error)) {
        throw error;
      }
      throw call.rejectAsUnfenceable(
          ("the database does not show this user whether the guard table %s exists, so its writers"
                  + " could be bypassed. Grant SELECT on the whole database, or create the table and"
                  + " grant SELECT, INSERT and UPDATE on it")
              .formatted(guard),
          error);
    }
  }

  /** Whether the locks' own rows are all that has to be checked. */
  private boolean lockRowsSuffice(FencedCall call, Findings found) {
    return lockRowsSuffice(call, found.hasGuardTable(), found.visible().size());
  }

  private boolean lockRowsSuffice(FencedCall call, boolean hasGuardTable, int visibleRows) {
    return !guardTableRequired && !hasGuardTable && visibleRows == call.callChain.size();
  }

  private Findings inspect(FencedCall call, SqlDialect dialect, Connection connection)
      throws SQLException {
    return inspect(call.lockRows(), dialect, connection);
  }

  private Findings inspect(List<LockRow> rows, SqlDialect dialect, Connection connection)
      throws SQLException {
    List<String> names = new ArrayList<>(List.of(guardTable.name()));
    rows.stream().map(LockRow::table).distinct().forEach(names::add);
    SqlDialect.Tables tables = dialect.findTables(connection, names);
    List<LockRow> visible = new ArrayList<>();
    List<LockRow> notVisible = new ArrayList<>();
    for (LockRow row : rows) {
      try {
        if (tables.exists(row.table())) {
          (row.isVisible(connection) ? visible : notVisible).add(row);
        }
      } catch (SQLException error) {
        throw row.translateSetupError(dialect, error);
      }
    }
    // A grant can be missing because this is another database or a lagging replica, or because the
    // lease was lost. Ask the store, and reject the call in the last case.
    notVisible.forEach(LockRow::requireHeldInStore);
    return new Findings(
        visible, notVisible, tables.exists(guardTable.name()), tables.readOnlyServer());
  }
}
