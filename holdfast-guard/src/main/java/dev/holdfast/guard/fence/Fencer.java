package dev.holdfast.guard.fence;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** An application's fencing settings, and its hints about databases. Thread-safe. */
public final class Fencer {

  /** Where a missing guard table is created. */
  public enum Creation {
    NEVER,
    IN_MEMORY_H2,
    ALWAYS
  }

  /**
   * What worked last time at one address. A hint only selects the statements to try first, and they
   * verify it: one address can lead to several databases or schemas.
   */
  static final class Hint {
    final AtomicBoolean batchesRefused = new AtomicBoolean();

    /** The guard and lock tables that were found, if the server was writable. */
    volatile @Nullable Set<String> tables;
  }

  private static final int MAX_HINTS = 1024;

  final GuardTable table;
  final boolean guardTableRequired;
  final Creation creation;
  final Duration idleTimeout;
  private final JdbcGuard guard;
  private final Map<String, Hint> hints = new ConcurrentHashMap<>();

  /**
   * Creates the settings.
   *
   * @param guardTableRequired whether to use the guard table even in the SQL store's database
   * @param idleTimeout zero for none, except in the SQL store's database
   */
  public Fencer(
      JdbcGuard guard, boolean guardTableRequired, Creation creation, Duration idleTimeout) {
    this.guard = guard;
    this.table = new GuardTable(guard.table());
    this.guardTableRequired = guardTableRequired;
    this.creation = creation;
    this.idleTimeout = idleTimeout;
  }

  public String tableName() {
    return table.name;
  }

  Hint hint(Connection connection) throws SQLException {
    if (hints.size() >= MAX_HINTS) {
      hints.clear();
    }
    // On MariaDB and MySQL, one URL can serve several databases.
    String address = connection.getMetaData().getURL() + " " + connection.getCatalog();
    return hints.computeIfAbsent(address, unused -> new Hint());
  }

  /** Whether the settings allow {@link #createTable} in this database. */
  public boolean createsTable(Connection connection) throws SQLException {
    return creation == Creation.ALWAYS
        || (creation == Creation.IN_MEMORY_H2
            && String.valueOf(connection.getMetaData().getURL()).startsWith("jdbc:h2:mem:"));
  }

  /** Creates the guard table unless it exists. The connection must have no open transaction. */
  public void createTable(Connection connection) throws SQLException {
    try (SqlReset unused = SqlReset.autoCommit(connection, true)) {
      guard.createTable(connection);
    }
  }

  /** Looks for the guard table as a transaction would. The connection must have none open. */
  public boolean hasTable(Connection connection) throws SQLException {
    Session session = new Session(this, connection, SqlDialect.require(connection));
    try (SqlReset unusedAutoCommit = SqlReset.autoCommit(connection, false);
        SqlReset unusedRollback = connection::rollback) {
      return session.hasGuardTable(session.survey(Set.of(), true));
    }
  }
}
