package dev.holdfast.guard.fence.lease;

import dev.holdfast.sql.NamedLockSql;
import dev.holdfast.sql.ParsingWrappers;
import dev.holdfast.sql.SqlDialect;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Whether the named locks work at one address of a data source. Thread-safe. */
final class KnownServer {
  /** Each can be denied by itself. */
  enum Operation {
    PROBE,
    TAKE
  }

  /** Does not retain the data source. Another one may have another user or firewall. */
  record Address(int source, @Nullable String url) {}

  private static final Logger LOGGER = System.getLogger(KnownServer.class.getName());
  private static final int MAX_SERVERS = 1024;
  private static final Map<Address, KnownServer> SERVERS = new ConcurrentHashMap<>();

  final Address address;
  private final Set<Operation> working = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean unsupported = new AtomicBoolean();

  private KnownServer(Address address) {
    this.address = address;
  }

  static KnownServer of(DataSource source, Connection connection) throws SQLException {
    if (SERVERS.size() >= MAX_SERVERS) {
      SERVERS.clear();
    }
    var address = new Address(System.identityHashCode(source), connection.getMetaData().getURL());
    return SERVERS.computeIfAbsent(address, KnownServer::new);
  }

  /** Null if only the lease can be checked here. */
  @Nullable NamedLockSql locks(Connection connection, SqlDialect dialect) throws SQLException {
    if (unsupported.get()) {
      return null;
    }
    NamedLockSql sql = dialect.namedLocks();
    if (sql == null) {
      // H2 and SQLite usually serve tests, or one process.
      String product = connection.getMetaData().getDatabaseProductName();
      giveUp(dialect.isSupported() ? Level.INFO : Level.WARNING, product + " has none");
    } else if (working.isEmpty() && ParsingWrappers.refusal(connection) != null) {
      giveUp(Level.WARNING, "ShardingSphere may commit on several connections");
    }
    return unsupported.get() ? null : sql;
  }

  boolean hasWorked(Operation operation) {
    return working.contains(operation);
  }

  void onSuccess(Operation operation) {
    working.add(operation);
  }

  /** Remembers a refusal, and throws any failure that may be temporary. */
  void onFailure(Operation operation, SQLException error) throws SQLException {
    // A broken connection, the transaction's state, a deadlock, a lack of memory or a cancellation.
    boolean temporary =
        error instanceof SQLTransientException
            || Stream.of("08", "25", "40", "53", "55", "57", "70", "S1")
                .anyMatch(state -> SqlDialect.hasState(error, state));
    if (temporary || hasWorked(operation)) {
      throw error;
    }
    giveUp(Level.WARNING, "the server or a proxy has refused it (" + error.getMessage() + ")");
  }

  private void giveUp(Level level, String reason) {
    if (!unsupported.getAndSet(true)) {
      LOGGER.log(
          level,
          "Commits under a lock cannot take the database''s own lock, because {0}. The lease is"
              + " still checked before each commit, but a holder that pauses after that check can"
              + " overwrite the next holder''s update",
          reason);
    }
  }
}
