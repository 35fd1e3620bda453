package dev.holdfast.verification.compat;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockLostException;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SharedServers;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A released version and the current one write to the same row, as in a rolling upgrade. One loses
 * its lock without noticing, and the other takes over. No update may be lost.
 */
@Tag("slow")
class MixedFencingTest implements UsesReleases {

  /** Where the locks are, and what a transaction can check. */
  enum Setup {
    REDIS_AND_GUARD_TABLE,
    LOCK_ROW,
    LOCK_ROW_AND_GUARD_TABLE
  }

  enum Api {
    SPRING(FencedRollbackException.class),
    TEMPLATE(FencedRollbackException.class),
    GUARD(StaleTokenException.class),
    FENCE(LockLostException.class);

    private final Class<?> rejection;

    Api(Class<?> rejection) {
      this.rejection = rejection;
    }
  }

  record Writer(Api api, Version version) {

    /** Whether it locks the guard row from the start of its transaction, not only to commit. */
    boolean locksEarly() {
      return api == Api.GUARD;
    }

    @Override
    public String toString() {
      return api + " " + version;
    }
  }

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final String ACCOUNT = "account";

  /** With this TTL, no renewal tells a holder that it has lost its lock. */
  private static final String OPTIONS = "ttl=10m&timeout=30s&connectTimeout=1m";

  private static final SharedServers SERVERS = new SharedServers(DatabaseServer::start);
  private static RedisServer redis;

  private final String schema = "s" + UUID.randomUUID().toString().replace("-", "");
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final CompletableFuture<Void> resume = new CompletableFuture<>();
  private final List<Depositor> depositors = new ArrayList<>();
  private DatabaseProgram program;
  private Setup setup;
  private String url;
  private Connection database;

  @BeforeAll
  static void start() {
    redis = RedisServer.start();
  }

  @AfterAll
  static void stop() {
    redis.close();
    SERVERS.close();
  }

  @AfterEach
  void close() throws SQLException {
    resume.complete(null);
    if (database != null) {
      database.close();
    }
    threads.shutdownNow();
    depositors.forEach(Depositor::close);
  }

  static Stream<Arguments> onEachDatabase() {
    return Stream.of(POSTGRESQL, MARIADB).flatMap(MixedFencingTest::pairs);
  }

  /** Only PostgreSQL has deferred triggers, which can pause a commit. */
  static Stream<Arguments> onPostgres() {
    return pairs(POSTGRESQL);
  }

  /** The template shares the annotation's fence, so CI has it on one database and setup. */
  private static Stream<Arguments> pairs(DatabaseProgram program) {
    return Stream.of(
            bothWays(program, Setup.REDIS_AND_GUARD_TABLE, Api.SPRING, Api.GUARD, Api.SPRING),
            bothWays(program, Setup.REDIS_AND_GUARD_TABLE, Api.GUARD, Api.GUARD, Api.SPRING),
            bothWays(program, Setup.LOCK_ROW, Api.SPRING, Api.SPRING, Api.FENCE),
            bothWays(program, Setup.LOCK_ROW, Api.FENCE, Api.SPRING),
            bothWays(program, Setup.LOCK_ROW_AND_GUARD_TABLE, Api.SPRING, Api.GUARD, Api.SPRING),
            bothWays(program, Setup.REDIS_AND_GUARD_TABLE, Api.TEMPLATE, Api.TEMPLATE)
                .filter(pair -> Depth.isFull()),
            bothWays(program, Setup.LOCK_ROW, Api.TEMPLATE, Api.TEMPLATE)
                .filter(pair -> Depth.isFull() || program == POSTGRESQL))
        .flatMap(pairs -> pairs);
  }

  private static Stream<Arguments> bothWays(
      DatabaseProgram program, Setup setup, Api currentApi, Api... released) {
    Writer current = new Writer(currentApi, Version.CURRENT);
    return Stream.of(released)
        .map(api -> new Writer(api, Version.RELEASED))
        .flatMap(old ->
            Stream.of(
                Arguments.of(program, setup, old, current),
                Arguments.of(program, setup, current, old)));
  }

  @ParameterizedTest
  @MethodSource("onEachDatabase")
  void holderPausedBeforeItsTransaction_isRejected(
      DatabaseProgram program, Setup setup, Writer stale, Writer successor) throws Exception {
    createSchema(program, setup, stale.version);
    Future<?> first = depositUntil(Depositor.LOCKED, connect(stale));
    Depositor next = connect(successor);

    removeLockSilently();
    next.deposit(ACCOUNT, step -> {});
    resume.complete(null);

    assertRejected(first, stale);
    assertThat(Depositor.balance(database, ACCOUNT)).isEqualTo(1);
  }

  @ParameterizedTest
  @MethodSource("onEachDatabase")
  void holderPausedAfterItsRead_isRejected_orCommitsBeforeItsSuccessorReads(
      DatabaseProgram program, Setup setup, Writer stale, Writer successor) throws Exception {
    createSchema(program, setup, stale.version);
    Future<?> first = depositUntil(Depositor.READ, connect(stale));
    Depositor next = connect(successor);

    removeLockSilently();
    Future<?> second = deposit(next, step -> {});

    if (stale.locksEarly()) {
      letRunUntilBlocked(second);
      resume.complete(null);
      first.get(WAIT.toSeconds(), SECONDS);
      second.get(WAIT.toSeconds(), SECONDS);
    } else {
      second.get(WAIT.toSeconds(), SECONDS);
      resume.complete(null);
      assertRejected(first, stale);
    }
    assertThat(Depositor.balance(database, ACCOUNT)).isEqualTo(stale.locksEarly() ? 2 : 1);
  }

  @ParameterizedTest
  @MethodSource("onPostgres")
  void holderPausedInItsCommit_commitsBeforeItsSuccessorReads(
      DatabaseProgram program, Setup setup, Writer stale, Writer successor) throws Exception {
    createSchema(program, setup, stale.version);
    Depositor paused = connect(stale);
    Depositor next = connect(successor);
    execute(
        "CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql"
            + " AS 'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN NULL; END'",
        "CREATE CONSTRAINT TRIGGER pause AFTER UPDATE ON account INITIALLY DEFERRED"
            + " FOR EACH ROW EXECUTE FUNCTION pause()",
        "SELECT pg_advisory_lock(1)");
    Future<?> first = deposit(paused, step -> {});
    awaitCondition(() -> first.isDone() || waitsForPostgresLock("locktype = 'advisory'"));

    removeLockSilently();
    Future<?> second = deposit(next, step -> {});
    letRunUntilBlocked(second);
    execute("SELECT pg_advisory_unlock(1)");

    first.get(WAIT.toSeconds(), SECONDS);
    second.get(WAIT.toSeconds(), SECONDS);
    assertThat(Depositor.balance(database, ACCOUNT)).isEqualTo(2);
  }

  private void createSchema(DatabaseProgram program, Setup setup, Version guardTableCreator)
      throws Exception {
    this.program = program;
    this.setup = setup;
    url = SERVERS.get(program).raw().createSchema(schema).url();
    database = DriverManager.getConnection(url);
    execute(
        "CREATE TABLE account (id VARCHAR(20) PRIMARY KEY, balance BIGINT)",
        "INSERT INTO account VALUES ('" + ACCOUNT + "', 0)");
    if (setup != Setup.LOCK_ROW) {
      guardTableCreator.guards().createTable(database);
    }
  }

  private Depositor connect(Writer writer) throws Exception {
    String store =
        setup == Setup.REDIS_AND_GUARD_TABLE
            ? redis.uri() + "?prefix=" + schema + "&" + OPTIONS
            : url + "&createTables=true&" + OPTIONS;
    Depositor depositor =
        switch (writer.api) {
          case SPRING -> writer.version.depositor(SpringDepositor.class, url, store);
          case TEMPLATE -> writer.version.depositor(SpringDepositor.WithTemplate.class, url, store);
          case FENCE -> writer.version.depositor(JdbcDepositor.WithFence.class, url, store);
          case GUARD -> new JdbcDepositor.WithGuard(writer.version.guards(), url, store);
        };
    depositors.add(depositor);
    return depositor;
  }

  /** Does what an expiry would do, without a notification of the holder. */
  private void removeLockSilently() throws SQLException {
    if (setup == Setup.REDIS_AND_GUARD_TABLE) {
      try (RawRedis raw = redis.raw()) {
        assertThat(raw.command("DEL", "{" + schema + ":0}:l:" + ACCOUNT)).isEqualTo(1L);
      }
    } else {
      // The successor has no session yet, because its first request opens one.
      execute("UPDATE holdfast_session SET expires = 0");
    }
  }

  private Future<?> deposit(Depositor depositor, Consumer<String> onStep) {
    return threads.submit(() -> {
      depositor.deposit(ACCOUNT, onStep);
      return null;
    });
  }

  /** Starts a deposit, and returns when it waits for {@link #resume} at the given step. */
  private Future<?> depositUntil(String pausedStep, Depositor depositor) throws Exception {
    CompletableFuture<Void> paused = new CompletableFuture<>();
    Future<?> deposit =
        deposit(
            depositor,
            step -> {
              if (step.equals(pausedStep)) {
                paused.complete(null);
                resume.join();
              }
            });
    awaitCondition(() -> paused.isDone() || deposit.isDone());
    if (deposit.isDone()) {
      deposit.get(0, SECONDS);
    }
    return deposit;
  }

  private static void assertRejected(Future<?> deposit, Writer writer) {
    assertThatThrownBy(() -> deposit.get(WAIT.toSeconds(), SECONDS))
        .cause()
        .isInstanceOf(writer.version.load(writer.api.rejection));
  }

  private static void awaitCondition(Callable<Boolean> condition) {
    await().atMost(WAIT).pollInterval(Duration.ofMillis(10)).pollInSameThread().until(condition);
  }

  /**
   * Gives a deposit the chance to read too early. The wait has a limit because polling can miss the
   * SQL store's brief waits for a row.
   */
  private void letRunUntilBlocked(Future<?> deposit) {
    long end = System.nanoTime() + SECONDS.toNanos(2);
    awaitCondition(() -> deposit.isDone() || waitsForARow() || System.nanoTime() - end > 0);
  }

  private boolean waitsForARow() throws SQLException {
    return program == POSTGRESQL
        ? waitsForPostgresLock("locktype IN ('transactionid', 'tuple')")
        : hasRow(
            "SELECT 1 FROM information_schema.global_status"
                + " WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS' AND variable_value > 0");
  }

  private boolean waitsForPostgresLock(String condition) throws SQLException {
    return hasRow("SELECT 1 FROM pg_locks WHERE NOT granted AND " + condition);
  }

  private boolean hasRow(String query) throws SQLException {
    try (Statement statement = database.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      return rows.next();
    }
  }

  private void execute(String... statements) throws SQLException {
    try (Statement statement = database.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
