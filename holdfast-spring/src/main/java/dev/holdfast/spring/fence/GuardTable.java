package dev.holdfast.spring.fence;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import dev.holdfast.spring.LockedDeclarationException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/** The SQL of fencing on one data source. Checks use the calling thread's transaction. */
final class GuardTable {

  private static final Logger LOGGER = System.getLogger(GuardTable.class.getName());

  private final DataSource source;
  private final JdbcTemplate jdbc;
  private final JdbcGuard guard;
  private final InitializeSchema mode;
  private final AtomicBoolean attemptedAtStartup = new AtomicBoolean();
  // Threads may race to initialize: creating the table is idempotent.
  private volatile boolean initialized;

  GuardTable(DataSource source, JdbcGuard guard, InitializeSchema mode) {
    this.source = source;
    this.jdbc = new JdbcTemplate(source);
    this.guard = guard;
    this.mode = mode;
    this.initialized = mode == InitializeSchema.NEVER;
  }

  /** An unreachable database fails startup only if the table was explicitly requested. */
  void initializeAtStartup() {
    if (attemptedAtStartup.getAndSet(true)) {
      return;
    }
    try {
      initialize();
    } catch (RuntimeException failure) {
      if (mode == InitializeSchema.ALWAYS) {
        throw failure;
      }
      LOGGER.log(Level.DEBUG, "The first fenced call will initialize the guard table", failure);
    }
  }

  void initialize() {
    if (initialized) {
      return;
    }
    try (Connection connection = source.getConnection()) {
      if (mode == InitializeSchema.ALWAYS || url(connection).startsWith("jdbc:h2:mem:")) {
        boolean autoCommit = connection.getAutoCommit();
        connection.setAutoCommit(true);
        try {
          guard.createTable(connection);
        } finally {
          connection.setAutoCommit(autoCommit);
        }
      }
      initialized = true;
    } catch (SQLException failure) {
      throw new DataAccessResourceFailureException(
          "Could not initialize the guard table (holdfast.jdbc.initialize-schema)", failure);
    }
  }

  /** Checks the token and locks its row until the transaction ends. */
  void check(Fence fence) {
    try {
      execute(
          connection -> {
            try {
              if (fence.exclusive) {
                guard.check(connection, fence.lease);
              } else {
                guard.checkReader(connection, fence.lease.name(), fence.lease.fencingToken());
              }
              return true;
            } catch (SQLFeatureNotSupportedException unsupported) {
              throw fence.refusal(String.valueOf(unsupported.getMessage()));
            }
          });
    } catch (StaleTokenException stale) {
      throw fence.reject(stale);
    } catch (BadSqlGrammarException missing) {
      LockedDeclarationException refusal =
          fence.refusal(
              "the guard table is missing or not accessible. Create it with a migration, or set"
                  + " holdfast.jdbc.initialize-schema=always");
      refusal.initCause(missing);
      throw refusal;
    }
  }

  /**
   * Compares the tokens without locking their rows. That is enough only if the transaction cannot
   * write, and to a driver JDBC's read-only flag is just a hint.
   */
  void beginReadOnly(Fence innermost) {
    if (!isH2()) {
      jdbc.execute("SET TRANSACTION READ ONLY");
    }
    for (Fence fence : innermost.chain) {
      String name = fence.lease.name();
      long token = fence.lease.fencingToken();
      long accepted = execute(connection -> guard.acceptedToken(connection, name).orElse(0));
      if (accepted > token) {
        throw fence.reject(new StaleTokenException(name, "the guard table", token, accepted));
      }
    }
  }

  /** H2 has no read-only transactions, but reports whether one has written. */
  void endReadOnly(Fence fence) {
    String written =
        "SELECT CONTAINS_UNCOMMITTED FROM INFORMATION_SCHEMA.SESSIONS WHERE SESSION_ID = SESSION_ID()";
    if (isH2() && Boolean.TRUE.equals(jdbc.queryForObject(written, Boolean.class))) {
      throw fence.refusal("it writes in a read-only transaction");
    }
  }

  /** Whether a connection from another data source leads to this same table. */
  boolean isSharedWith(Connection other) {
    return execute(
        connection ->
            url(connection).equals(url(other))
                && Objects.equals(connection.getCatalog(), other.getCatalog())
                && Objects.equals(connection.getSchema(), other.getSchema()));
  }

  private boolean isH2() {
    return execute(connection -> "H2".equals(connection.getMetaData().getDatabaseProductName()));
  }

  private static String url(Connection connection) throws SQLException {
    return String.valueOf(connection.getMetaData().getURL()).split("[?;]", 2)[0];
  }

  /** The template applies the transaction's timeout and translates errors. */
  private <T> T execute(ConnectionCallback<T> action) {
    return Objects.requireNonNull(jdbc.execute(action));
  }
}
