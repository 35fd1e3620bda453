package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import dev.holdfast.sql.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** An application's fencing settings, and its hints about databases. Thread-safe. */
public final class Fencer {

  /** Where a missing guard table is created. */
  public enum Creation {
    NEVER,
    /** Only by a call of {@code FencedDatabase}. */
    ON_REQUEST,
    IN_MEMORY_H2,
    ALWAYS
  }

  private static final int MAX_HINTS = 1024;

  final GuardTable table;
  final boolean guardTableRequired;
  final Creation creation;
  final Duration idleTimeout;

  private final boolean inTest;
  private final Map<DatabaseAddress, DatabaseHints> hints = new ConcurrentHashMap<>();

  /**
   * Creates the settings.
   *
   * @param guardTableRequired whether to use the guard table even in the SQL store's database
   * @param idleTimeout zero for none, except in the SQL store's database
   * @param inTest whether the application runs under the test starter
   */
  public Fencer(
      String tableName,
      boolean guardTableRequired,
      Creation creation,
      Duration idleTimeout,
      boolean inTest) {
    this.inTest = inTest;
    this.table = new GuardTable(tableName);
    this.guardTableRequired = guardTableRequired;
    this.creation = creation;
    this.idleTimeout = idleTimeout;
  }

  public String tableName() {
    return table.name;
  }

  DatabaseHints hint(DatabaseAddress address) {
    if (hints.size() >= MAX_HINTS) {
      hints.clear();
    }

    return hints.computeIfAbsent(address, _ -> new DatabaseHints());
  }

  /** Whether no wrapper or SQL proxy lies between a pool's connection and its one server. */
  public boolean reachesServerDirectly(Connection pooled) throws SQLException {
    SqlDialect dialect = SqlDialect.of(pooled);
    Object id = dialect.directSessionId(pooled);
    if (id == null) {
      return false;
    }
    DatabaseHints hint = hint(DatabaseAddress.of(pooled));
    // A proxy that routes statements greets the driver itself, with an id of its own.
    return hint.allows(
        new SqlRunner(pooled, dialect, hint.batchesRefused), "SELECT ? = CONNECTION_ID()", id);
  }

  /**
   * Whether this is a test's in-memory database, whose commits are checked only against the lease.
   */
  public boolean isTestDatabase(Connection connection) throws SQLException {
    return inTest
        && String.valueOf(connection.getMetaData().getURL())
            .matches("jdbc:(hsqldb:mem|derby:memory):.*");
  }

  /** Whether the settings allow {@link #createTable} in this database. */
  public boolean createsTable(Connection connection) throws SQLException {
    return creation == Creation.ALWAYS
        || (creation == Creation.IN_MEMORY_H2
            && String.valueOf(connection.getMetaData().getURL()).startsWith("jdbc:h2:mem:"));
  }

  /**
   * Creates the guard table unless it exists. Returns false if the application has work open
   * instead.
   */
  public boolean createTable(Connection connection) throws SQLException {
    Session session = new Session(this, connection, SqlDialect.require(connection));
    try (SqlReset _ = SqlReset.autoCommit(connection, false)) {
      if (session.ownership.findOpenWork(SourceKind.UNKNOWN)) {
        return false;
      }
      createTable(session);
      return true;
    }
  }

  /**
   * Whether to leave the missing guard table to a restore, which would fail if it existed. Call it
   * between transactions.
   */
  boolean yieldsToRestore(Session session) throws SQLException {
    Set<String> seen = session.hint.tables();
    boolean dropped = seen != null && seen.contains(table.name);
    try (SqlReset _ = session.ownership::rollBack) {
      return session.dialect.awaitsRestore(session.runner, session.hint.restoreTools, dropped);
    } catch (SQLException refusedByFirewall) {
      return false;
    }
  }

  void createTable(Session session) throws SQLException {
    session.ownership.commit();
    // The second commit is for a wrapper that keeps auto-commit off.
    try (SqlReset unusedCommit = session.ownership::commit;
        SqlReset unusedAutoCommit = SqlReset.autoCommit(session.connection, true)) {
      table.create(session.connection);
    }
  }

  /** Looks for the guard table as a transaction would. */
  public boolean hasTable(Connection connection) throws SQLException {
    Session session = new Session(this, connection, SqlDialect.require(connection));
    try (SqlReset unusedAutoCommit = SqlReset.autoCommit(connection, false);
        SqlReset unusedRollback =
            session.ownership.findOpenWork(SourceKind.UNKNOWN)
                ? SqlReset.NONE
                : session.ownership::rollBack) {
      return session.hasGuardTable(session.survey(Set.of(), false));
    }
  }

  /**
   * Runs the statements of a fenced transaction for a name that nobody uses, and rolls them back.
   */
  public void rehearse(Connection connection, Set<String> lockTables) throws SQLException {
    Session session = new Session(this, connection, SqlDialect.require(connection));
    try (SqlReset unusedAutoCommit = SqlReset.autoCommit(connection, false)) {
      if (!session.ownership.findOpenWork(SourceKind.UNKNOWN)) {
        try (SqlReset unusedTimeout = session.preparation::restoreIdleTimeout;
            SqlReset unusedRollback = session.ownership::rollBack) {
          rehearse(session, lockTables);
        }
      }
    }
  }

  private void rehearse(Session session, Set<String> lockTables) throws SQLException {
    Session.Survey survey = session.survey(lockTables, false);
    boolean guarded = survey.tables().contains(table.name);
    boolean primary =
        !survey.readOnlyServer() && !session.connection.isReadOnly() && session.primaries.isKnown();
    session.ownership.commit();
    session.preparation.afterOpening(
        Proof.of(true, List.of(), false), TransactionLength.WORK, false);
    session.writes.start();
    Optional<Boolean> _ = session.writes.hasWritten();
    String name = "holdfast-probe:" + UUID.randomUUID();
    session.mark.read(batch -> {
      batch.limitLockWait(Duration.ofSeconds(1));
      if (guarded && primary) {
        table.raise(batch, name, GuardTable.NO_TOKEN, false, () -> {});
      }
      if (guarded) {
        table.read(batch, name, "", primary ? session.dialect.sql.forShare() : "", row -> {});
      }
      for (String lockTable : lockTables) {
        if (survey.tables().contains(lockTable)) {
          byte[] noKey = {};
          batch.query(
              LockRow.query(batch, lockTable, primary), row -> {}, noKey, noKey, noKey, noKey);
        }
      }
    });
  }
}
