package dev.holdfast.jdbc.connection;

import dev.holdfast.Credentials;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.PostgresKeys;
import dev.holdfast.jdbc.table.ReloadGate;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableLocator;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.ConnectionReplacement;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SlowStart;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Opens and configures a client's connections. Drivers cannot bound every step of connecting or
 * closing, so both run on short-lived threads. Thread-safe.
 */
public final class Connector {

  private static final Logger LOGGER = System.getLogger(Connector.class.getName());

  /** Bounds the threads that a driver or pool without a connect timeout can block. */
  private static final int ATTEMPTS_IN_PROGRESS_MAX = 12;

  private final ConnectionSource source;
  private final JdbcOptions options;
  private final StoreContext context;
  private final TableSetup setup;
  private final ReloadGate.Pair gates;
  private final PostgresKeys keys;
  private final ConnectionReplacement replacement;
  private final AtomicInteger attemptsInProgress = new AtomicInteger();

  /** Set by the first connecting thread that finds the tables usable. */
  private volatile boolean verified;

  /** Written by connecting threads. */
  private volatile JdbcOptions displayOptions;

  /** The tables that were last verified. Set before {@link #verified}. */
  private volatile @Nullable String location;

  public Connector(
      ConnectionSource source, JdbcOptions options, StoreContext context, String creationAdvice) {
    this.source = source;
    this.options = options;
    this.context = context;
    setup = new TableSetup(options, context.time(), creationAdvice);
    gates = new ReloadGate.Pair(setup.patience());
    keys = new PostgresKeys(options.names());
    replacement = new ConnectionReplacement(context.time(), options.timeout());
    displayOptions = options;
  }

  public ConnectionReplacement replacement() {
    return replacement;
  }

  public JdbcOptions options() {
    return options;
  }

  /**
   * Returns the address that messages show. For a {@code DataSource}, the hosts and database are
   * those of the latest connection.
   */
  public JdbcOptions displayOptions() {
    return displayOptions;
  }

  /** Returns an address that selects the same tables, once the client has found them. */
  public String location() {
    JdbcOptions shown = displayOptions;
    return location == null || shown.usesDataSource() ? shown.address() : location;
  }

  private String locate(Tables tables) throws SQLException {
    TableLocator locator = new TableLocator(tables);
    // A pooler may know a PostgreSQL database by another name. On MySQL, a pool can select another
    // database than that of its URL.
    String database =
        displayOptions.isPostgres() && !displayOptions.database().isEmpty()
            ? displayOptions.database()
            : locator.database();
    return displayOptions.addressOf(database, locator.options());
  }

  /** Uses only the hosts and database of the connection's URL, which may contain secrets. */
  private JdbcOptions addressOf(Connection connection) throws SQLException {
    try {
      String url = Objects.requireNonNullElse(connection.getMetaData().getURL(), "");
      StoreAddress address = StoreAddress.parse(url);
      if (!address.hosts().isEmpty()) {
        return new JdbcOptions(
            new StoreAddress(
                address.scheme(), "", Optional.empty(), address.hosts(), address.path(), Map.of()));
      }
    } catch (IllegalArgumentException otherForm) {
      // The URL of a wrapping driver or a cloud connector: the generic name remains.
    }
    return options;
  }

  public StoreContext context() {
    return context;
  }

  /**
   * Starts a connection attempt, which fails with a {@link DatabaseFailure}.
   *
   * @param tablesMissing whether to prepare the tables again, as the first connection does
   */
  CompletableFuture<Tables> connect(boolean tablesMissing) {
    if (attemptsInProgress.incrementAndGet() > ATTEMPTS_IN_PROGRESS_MAX) {
      attemptsInProgress.decrementAndGet();
      return CompletableFuture.failedFuture(
          DatabaseFailure.unavailable(
              "earlier connection attempts have not ended"
                  + (source.isAwaitingDataSource() ? ConnectionAdvice.SILENT_DATA_SOURCE : "")));
    }
    CompletableFuture<Tables> attempt = new CompletableFuture<>();
    startThread(
        "connect",
        () -> {
          try {
            attempt.complete(openAndVerify(tablesMissing));
          } catch (SQLException error) {
            attempt.completeExceptionally(failure(error));
          } catch (DatabaseFailure failure) {
            attempt.completeExceptionally(failure);
          } catch (RuntimeException | LinkageError error) {
            attempt.completeExceptionally(failure(new SQLException(error.toString(), error)));
          } finally {
            attemptsInProgress.decrementAndGet();
          }
        });
    return attempt;
  }

  /** Asks which server a connection leads to, on a new thread and within the command timeout. */
  CompletableFuture<Boolean> leadsTo(Tables tables, String serverIdentity) {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    startThread(
        "test",
        () -> {
          try {
            setTimeout(tables.sql().connection(), options.timeout());
            answered.complete(tables.serverIdentity().equals(serverIdentity));
          } catch (SQLException | RuntimeException | Error broken) {
            answered.complete(false);
          }
        });
    return answered;
  }

  /** All of its round trips must fit into {@code connectTimeout}, also on a slow network. */
  private Tables openAndVerify(boolean tablesMissing) throws SQLException {
    Connection connection = open();
    boolean usable = false;
    try {
      Tables tables = configure(connection);
      if (options.usesDataSource()) {
        displayOptions = addressOf(connection);
      }
      new Schema(tables).verifyPrimary();
      // A data source can lead to other tables at any time.
      boolean unknown = !verified || (options.usesDataSource() && !locate(tables).equals(location));
      if (unknown || tablesMissing) {
        if (setup.prepare(tables, /* known= */ !unknown)) {
          warnOfNewTables(tables, /* dropped= */ !unknown);
        }
        tables.rememberKeys();
        location = locate(tables);
        verified = true;
      }
      usable = true;
      return tables;
    } finally {
      if (!usable) {
        close(connection);
      }
    }
  }

  /** The login timeout of a driver, a pool or a server also runs while classes are loaded. */
  private Connection open() throws SQLException {
    SlowStart slowStart = context.slowStart();
    Duration timeout = options.connectTimeout();
    while (true) {
      Credentials login = credentials();
      long startNanos = context.time().nanos();
      try {
        return source.open(login);
      } catch (SQLException error) {
        boolean late = context.time().nanos() - startNanos >= timeout.toNanos();
        if (!late || slowStart.nanosSince(startNanos) == 0 || failure(error).isRefusal()) {
          throw error;
        }
        if (!slowStart.hasUsedUp(startNanos, timeout)) {
          // The server is silent, and the driver has noticed that before our postponed timeout.
          throw options.usesDataSource()
              ? DatabaseFailure.noConnectionSupplied(timeout, verified)
              : DatabaseFailure.noAnswer(timeout);
        }
      }
    }
  }

  /** Only warns of other tables, because one set for each tenant's schema is legitimate. */
  private void warnOfNewTables(Tables tables, boolean dropped) throws SQLException {
    String prefix = options.names().prefix();
    if (dropped) {
      LOGGER.log(
          Level.WARNING,
          "The tables {0}_* in {1} were dropped, and have been created again. Their locks are lost.",
          prefix,
          displayOptions.address());
    }
    List<String> others = new TableLocator(tables).confusableSets();
    if (!others.isEmpty()) {
      LOGGER.log(
          Level.WARNING,
          "Created the tables {0}_* in {1}, which already has other lock tables. Their holders do"
              + " not exclude each other. To share the existing locks, set {2} and drop the new"
              + " tables.",
          prefix,
          displayOptions.address(),
          String.join(" or ", others));
    }
  }

  private Tables configure(Connection connection) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    setTimeout(connection, options.connectTimeout());
    connection.setAutoCommit(true);
    long abortNanos = options.timeout().toNanos() * 2;
    Scheduler timeouts = context.timeouts();
    Sql sql = new Sql(connection, () -> timeouts.schedule(() -> abort(connection), abortNanos));
    if (dialect == Dialect.MYSQL) {
      // At REPEATABLE READ, a write that waits for a fenced transaction would also lock its
      // session's row, and so block renewals.
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      // Safe updates refuse any statement whose plan uses no key, as it may on a small table.
      sql.update(
          "SET SESSION innodb_lock_wait_timeout = 1, lock_wait_timeout = 1, sql_safe_updates = 0");
    } else if (PostgresDriver.isUsedBy(connection) && PostgresDriver.isBehindPooler(sql)) {
      PostgresDriver.disableNamedStatements(connection);
    } else {
      // A PostgreSQL backend keeps waiting for a table lock after its client disconnects. Without a
      // lock timeout, each client-side timeout would leak a backend. It must also give up before
      // a restore that locks the two tables in the other order is aborted as a deadlock.
      sql.queryString(
          "SELECT set_config('lock_timeout', LEAST(?, ceil(500 * extract(epoch FROM"
              + " current_setting('deadlock_timeout')::interval)))::int::text, false)"
              + planSettings(connection),
          options.timeout().toMillis() / 2);
    }
    return new Tables(sql, dialect, options.names(), gates, keys);
  }

  /**
   * A prepared statement keeps its plan while the table grows, so a plan for a tiny table must use
   * the index too. The cost that this gives a necessary scan would start the JIT compiler. With
   * another driver, a pooler is not detected and could pass the settings to the application.
   */
  private static String planSettings(Connection connection) throws SQLException {
    return PostgresDriver.isUsedBy(connection)
        ? ", set_config('enable_seqscan', 'off', false), set_config('jit', 'off', false)"
        : "";
  }

  /**
   * Bounds the wait for each response by closing the socket. A query timeout would cancel the
   * statement instead, and PostgreSQL reports a commit whose wait for a standby was cancelled as
   * successful.
   */
  static void setTimeout(Connection connection, Duration timeout) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, Math.toIntExact(Math.max(1, timeout.toMillis())));
  }

  /** Fetches the application's current credentials; null if it supplies none. */
  @Nullable Credentials credentials() throws SQLException {
    try {
      return context
          .credentials()
          .map(supplier -> Blocking.join(supplier.fetch().toCompletableFuture()))
          .orElse(null);
    } catch (CompletionException failure) {
      throw new SQLException(Futures.cause(failure).getMessage(), failure.getCause());
    }
  }

  ConnectionSource source() {
    return source;
  }

  /** Describes an attempt that has timed out. An exhausted pool looks like a silent server. */
  public DatabaseFailure noAnswer(Duration waited) {
    return source.isAwaitingDataSource()
        ? DatabaseFailure.noConnectionSupplied(waited, verified)
        : DatabaseFailure.noAnswer(waited);
  }

  DatabaseFailure failure(SQLException error) {
    return DatabaseFailure.of(error, verified);
  }

  /** Closes an idle connection on this thread. */
  void close(Connection connection) {
    try {
      source.close(connection);
    } catch (SQLException | RuntimeException ignored) {
      LOGGER.log(Level.DEBUG, "Closing a connection to {0} failed", options.address());
    }
  }

  /** Closes a connection that may be in use or unresponsive, without blocking. */
  void abort(Connection connection) {
    startThread(
        "close",
        () -> {
          try (connection) {
            connection.abort(Runnable::run);
          } catch (SQLException | RuntimeException ignored) {
            LOGGER.log(Level.DEBUG, "Aborting a connection to {0} failed", options.address());
          }
        });
  }

  void startThread(String purpose, Runnable body) {
    Thread thread = new Thread(body, "holdfast-jdbc-" + purpose + "-" + context.clientName());
    thread.setDaemon(true);
    context.threads().add(thread).start();
  }
}
