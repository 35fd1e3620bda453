package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.mysql.cj.jdbc.MysqlDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.store.JdbcStoreProvider;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.SharedServers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * One test's tables, clients and servers, which are closed in reverse order. The tables are on the
 * shared server, unless the test first calls {@link #useOwnServer}. Confined to the test's thread.
 */
final class StoreFixture implements AutoCloseable {

  static final SharedServers SHARED =
      SharedServers.untilExit(it -> DatabaseServer.startWith(it, "--max_connections=400"));

  /** A busy machine can exceed the default timeouts, which the contract suites test. */
  private static final Map<String, String> TIMEOUTS =
      Map.of("timeout", "30s", "connectTimeout", "1m");

  private final DatabaseProgram program;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private @Nullable DatabaseServer server;
  private @Nullable TestTables tables;
  private @Nullable Tables direct;

  StoreFixture(DatabaseProgram program) {
    this.program = program;
  }

  static Stream<StoreFixture> ofSelectedDatabases() {
    String selected = System.getProperty("databases", "POSTGRESQL,MARIADB,MYSQL");
    return Stream.of(selected.split(",", -1)).map(DatabaseProgram::valueOf).map(StoreFixture::new);
  }

  static Stream<StoreFixture> ofEachDialect() {
    return ofSelectedDatabases().allMatch(StoreFixture::isPostgres)
        ? Stream.of(DatabaseProgram.POSTGRESQL, DatabaseProgram.MARIADB).map(StoreFixture::new)
        : ofSelectedDatabases();
  }

  DatabaseProgram program() {
    return program;
  }

  boolean isPostgres() {
    return program == DatabaseProgram.POSTGRESQL;
  }

  <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }

  DatabaseServer useOwnServer(Function<DatabaseProgram, DatabaseServer> start) {
    assumeTrue(program.isAvailable(), "No MySQL; dev/test --ci installs it");
    return useServer(closeLater(start.apply(program)));
  }

  /** Uses a server that the caller closes. */
  DatabaseServer useServer(DatabaseServer running) {
    server = running;
    return running;
  }

  DatabaseServer server() {
    return server == null ? useServer(SHARED.get(program)) : server;
  }

  TestTables tables() {
    if (tables == null) {
      tables = closeLater(new TestTables(server()));
    }
    return tables;
  }

  String resourceTable() {
    return tables().names().resource();
  }

  String sessionTable() {
    return tables().names().session();
  }

  /** Opens another connection to this test's tables, on any server that has them. */
  Tables connectTo(DatabaseServer target) throws SQLException {
    Connection connection = closeLater(DriverManager.getConnection(target.jdbcUrl()));
    return new Tables(new Sql(connection), Dialect.of(connection), tables().names());
  }

  /** Opens another connection with an open transaction. */
  Tables beginTransaction() throws SQLException {
    Tables transaction = connectTo(server());
    transaction.sql().connection().setAutoCommit(false);
    return transaction;
  }

  /** A connection for the test's own statements, which is replaced after a restart. */
  Tables direct() throws SQLException {
    if (direct == null || !direct.sql().connection().isValid(10)) {
      direct = connectTo(server());
    }
    return direct;
  }

  int update(String statement, Object... parameters) throws SQLException {
    return direct().sql().update(statement, parameters);
  }

  long count(String table) throws SQLException {
    return Long.parseLong(direct().sql().queryString("SELECT count(*) FROM " + table));
  }

  /** Has the server close a connection, and waits until it has. */
  void terminate(long connectionId) throws SQLException {
    if (isPostgres()) {
      direct().sql().queryString("SELECT pg_terminate_backend(" + connectionId + ")");
    } else {
      update("KILL " + connectionId);
    }
    String process =
        isPostgres()
            ? "pg_stat_activity WHERE pid = "
            : "information_schema.processlist WHERE id = ";
    Waits.await("the end of the connection").until(() -> count(process + connectionId) == 0);
  }

  /** During the second in which MariaDB starts, each renewal would report a server change. */
  void awaitStableIdentity() {
    Waits.await("a stable identity")
        .until(() -> direct().serverIdentity().equals(direct().serverIdentity()));
  }

  /** Counts the rows of the session table, except those that name the primary. */
  long sessionRows() throws SQLException {
    return count(sessionTable() + " WHERE id < 'p'");
  }

  /** Returns the number that writes must name. */
  long serverNumber() throws SQLException {
    return direct().reader().read(List.of(), List.of(), List.of()).server();
  }

  /** The server's time in microseconds. */
  long clock() throws SQLException {
    return direct().reader().read(List.of(), List.of(), List.of()).clock();
  }

  static RowKey keyOf(String lockName) {
    return RowKey.of(new ResourceId(ResourceKind.LOCK, lockName));
  }

  Row row(String lockName) throws SQLException {
    RowKey key = keyOf(lockName);
    return direct().reader().read(List.of(key), List.of(), List.of()).row(key);
  }

  void awaitEntries(String lockName, int count) {
    Waits.await(count + " entries of " + lockName)
        .untilAsserted(() -> assertThat(row(lockName).entries()).hasSize(count));
  }

  /** Puts an earlier version of a row back, as a restore or a failover does. */
  void restore(Row earlier) throws SQLException {
    String statement = "UPDATE %s SET version = ?, fence = ?, state = ? WHERE name = ?";
    assertThat(
            update(
                statement.formatted(resourceTable()),
                earlier.version(),
                earlier.fence(),
                earlier.state(),
                earlier.key().bytes()))
        .isOne();
  }

  /** Connects a client to this test's tables, with options such as {@code ttl=3s}. */
  LockClient client(String... options) {
    return connect(withOptions(tables().uri(), options));
  }

  LockClient connect(String uri) {
    return closeLater(LockClient.connect(patient(uri)));
  }

  LockClient connect(DataSource dataSource) {
    return closeLater(JdbcLocks.builder(dataSource, options()).connect());
  }

  /** Adds the long timeouts that the address does not set itself. */
  static String patient(String uri) {
    return uri
        + TIMEOUTS.entrySet().stream()
            .filter(option -> !uri.contains("&" + option.getKey() + "="))
            .map(option -> "&" + option.getKey() + "=" + option.getValue())
            .collect(Collectors.joining());
  }

  static String withOptions(String uri, String... options) {
    return options.length == 0 ? uri : uri + "&" + String.join("&", options);
  }

  RawSession session(String... options) {
    return sessionAt(withOptions(tables().uri(), options));
  }

  RawSession sessionAt(String uri) {
    return closeLater(new RawSession(new JdbcStoreProvider(), StoreAddress.parse(patient(uri))));
  }

  /** Opens a session that polls, so that it sends no statement of its own while it is idle. */
  RawSession session(DataSource dataSource) {
    return closeLater(new RawSession(new JdbcStoreProvider(dataSource), dataSourceAddress()));
  }

  StoreAddress dataSourceAddress() {
    return new StoreAddress(
        JdbcOptions.DATA_SOURCE_SCHEME, "", Optional.empty(), "", "", pollingOptions());
  }

  /** Options for a client with two connections: first for lock calls, then for renewals. */
  Map<String, String> pollingOptions() {
    Map<String, String> options = options();
    options.put("listen", "false");
    return options;
  }

  /** A modifiable map of the options for a data source. */
  Map<String, String> options() {
    Map<String, String> options = new HashMap<>(TIMEOUTS);
    options.put("prefix", tables().names().prefix());
    return options;
  }

  DataSource dataSource() throws SQLException {
    return dataSource(server().jdbcUrl());
  }

  /** The driver's own data source, which has no pool. */
  DataSource dataSource(String jdbcUrl) throws SQLException {
    return switch (program) {
      case POSTGRESQL -> {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(jdbcUrl);
        yield source;
      }
      case MARIADB -> new MariaDbDataSource(jdbcUrl);
      case MYSQL -> {
        MysqlDataSource source = new MysqlDataSource();
        source.setUrl(jdbcUrl);
        yield source;
      }
    };
  }

  TcpProxy proxy() {
    return closeLater(TcpProxy.ofBytes("127.0.0.1", server().port()));
  }

  /** Runs tasks on a thread each, and rethrows the first failure. */
  static <T> List<T> inParallel(List<Callable<T>> tasks) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<T> results = new ArrayList<>();
      for (Future<T> task : threads.invokeAll(tasks)) {
        results.add(task.get());
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }

  @Override
  public void close() {
    AssertionError failure = new AssertionError("A resource of the test was not closed");
    while (!resources.isEmpty()) {
      try {
        AutoCloseable resource = resources.pop();
        if (resource instanceof LockClient client) {
          // Tests leave locks held, for which close() would wait.
          client.shutdown(Duration.ZERO);
        }
        resource.close();
      } catch (Exception | AssertionError e) {
        failure.addSuppressed(e);
      }
    }
    if (failure.getSuppressed().length > 0) {
      throw failure;
    }
  }

  @Override
  public String toString() {
    return program.name();
  }
}
