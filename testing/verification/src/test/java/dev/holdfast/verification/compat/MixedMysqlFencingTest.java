package dev.holdfast.verification.compat;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Like {@link MixedFencingTest}, on MySQL with a writable replica. The applications have pools and
 * have written before, so they take the short path.
 */
@Tag("slow")
class MixedMysqlFencingTest implements UsesReleases {
  private static final String ACCOUNT = "account";
  private static DatabaseServer source;
  private static DatabaseReplica copy;
  private static RedisServer redis;

  private final String schema = "s" + UUID.randomUUID().toString().replace("-", "");
  private final JdbcTemplate primary = jdbc(url(source));
  private final JdbcTemplate replica = jdbc(url(copy.server()));
  private final Map<Version, Depositor> depositors = new HashMap<>();

  @BeforeAll
  static void start() {
    assumeTrue(DatabaseProgram.MYSQL.isAvailable(), "No MySQL; dev/test --ci installs it");
    redis = RedisServer.start();
    source =
        DatabaseServer.startWith(
            DatabaseProgram.MYSQL,
            "--server-id=1",
            "--log-bin=binlog",
            "--log-replica-updates=OFF");
    copy = new DatabaseReplica(source, "--log-bin=binlog", "--log-replica-updates=OFF");
  }

  @AfterAll
  static void stop() {
    if (copy != null) {
      copy.close();
    }
    if (source != null) {
      source.close();
    }
    if (redis != null) {
      redis.close();
    }
  }

  @AfterEach
  void close() {
    depositors.values().forEach(Depositor::close);
  }

  static Stream<Arguments> readsAndVersions() {
    return Version.pairsOn(List.of(false, true));
  }

  /** Only a full run has the release as the successor. */
  static Stream<Arguments> versions() {
    return Version.pairs().filter(pair -> Depth.isFull() || pair.get()[1] == Version.CURRENT);
  }

  @ParameterizedTest
  @MethodSource("readsAndVersions")
  @CiCases("false")
  void holderPausedBeforeItsTransactionOrAfterItsRead_isRejected(
      boolean readsReplica, Version stale, Version successor) throws Exception {
    warmUp(stale, successor, readsReplica);
    Runnable takeOver =
        () -> {
          try (RawRedis raw = redis.raw()) {
            assertThat(raw.command("DEL", "{" + schema + ":0}:l:" + ACCOUNT)).isEqualTo(1L);
          }
          deposit(successor, step -> {}).join();
          // After only one deposit, the stale write would store the same balance.
          deposit(successor, step -> {}).join();
        };
    int balance = 0;
    for (String pause : List.of(Depositor.LOCKED, Depositor.READ)) {
      long claims = shortClaims();

      assertThatThrownBy(() -> depositors.get(stale).deposit(ACCOUNT, at(pause, takeOver)))
          .as("paused at: %s", pause)
          .isInstanceOf(stale.load(FencedRollbackException.class));

      assertThat(shortClaims()).isGreaterThan(claims);
      assertRows(balance + 2);
      deposit(stale, step -> {}).join();
      balance += 3;
      assertRows(balance);
    }
  }

  @ParameterizedTest
  @MethodSource("versions")
  void replicaLacksTheLastDeposit_successorWaitsForIt(Version first, Version successor)
      throws Exception {
    warmUp(first, successor, true);
    CompletableFuture<Void> second;
    try {
      // The replica has the first holder's token, but does not get its deposit.
      deposit(first, at(Depositor.READ, copy::pause)).join();
      String poll = "SELECT%holdfast_guard%";
      long polls = statements(replica, poll);
      second = deposit(successor, step -> {});
      awaitCondition(() -> second.isDone() || statements(replica, poll) >= polls + 4);
      assertThat(balance(replica)).isZero();
      assertThat(second).isNotDone();
    } finally {
      copy.resume();
    }
    second.join();

    assertRows(2);
  }

  private void warmUp(Version first, Version second, boolean readsReplica) throws Exception {
    source.raw().named("").createDatabase(schema);
    primary.execute("CREATE TABLE account (id VARCHAR(20) PRIMARY KEY, balance BIGINT)");
    primary.update("INSERT INTO account VALUES (?, 0), ('other', 0)", ACCOUNT);
    try (Connection connection = DriverManager.getConnection(url(source))) {
      first.guards().createTable(connection);
    }
    catchUp();
    String urls = readsReplica ? url(source) + " " + url(copy.server()) : url(source);
    // With this TTL, no renewal tells a holder that it has lost its lock.
    String store = redis.uri() + "?ttl=10m&timeout=30s&connectTimeout=1m&prefix=" + schema;
    for (Version version : List.of(first, second)) {
      depositors.put(version, version.depositor(PooledDepositor.class, urls, store));
      depositors.get(version).deposit("other", step -> {});
    }
  }

  /** Starts a deposit that must succeed, and take the short path. */
  private CompletableFuture<Void> deposit(Version version, Consumer<String> onStep) {
    return CompletableFuture.runAsync(
            () -> {
              long claims = shortClaims();
              long marks = marksRead();
              assertThatCode(() -> depositors.get(version).deposit(ACCOUNT, onStep))
                  .doesNotThrowAnyException();
              assertThat(shortClaims())
                  .as("%s claims in one statement", version)
                  .isGreaterThan(claims);
              assertThat(marksRead()).as("%s releases no savepoint", version).isEqualTo(marks);
            },
            task -> new Thread(task).start())
        .orTimeout(60, SECONDS);
  }

  private static Consumer<String> at(String wanted, Runnable action) {
    return step -> {
      if (step.equals(wanted)) {
        action.run();
      }
    };
  }

  private void assertRows(long balance) {
    catchUp();
    assertThat(List.of(balance(primary), balance(replica))).containsOnly(balance);
    String guards = "SELECT HEX(resource), token, checks FROM holdfast_guard ORDER BY resource";
    assertThat(replica.queryForList(guards)).isEqualTo(primary.queryForList(guards));
    assertThat(replica.queryForList("SHOW BINLOG EVENTS"))
        .as("the replica's log, which omits replicated changes")
        .extracting(event -> event.get("Event_type"))
        .containsExactly("Format_desc", "Previous_gtids");
  }

  private void catchUp() {
    Map<String, Object> end = primary.queryForMap("SHOW BINARY LOG STATUS");
    String wait = "SELECT SOURCE_POS_WAIT(?, ?, 60)";
    assertThat(
            jdbc(copy.admin().url())
                .queryForObject(wait, Long.class, end.get("File"), end.get("Position")))
        .as("replication still runs")
        .isNotNegative();
  }

  private static void awaitCondition(Callable<Boolean> condition) {
    await().atMost(60, SECONDS).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  private static long balance(JdbcTemplate server) {
    return server.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, ACCOUNT);
  }

  /** Counts the upserts that verify the server and the token themselves. */
  private long shortClaims() {
    return statements(primary, "INSERT%binlog_format%");
  }

  private long marksRead() {
    return statements(primary, "RELEASE SAVEPOINT%");
  }

  private static long statements(JdbcTemplate server, String pattern) {
    return server.queryForObject(
        "SELECT COALESCE(SUM(count_star), 0)"
            + " FROM performance_schema.events_statements_summary_by_digest"
            + " WHERE digest_text LIKE ?",
        Long.class,
        pattern);
  }

  private String url(DatabaseServer server) {
    return server.raw().named(schema).url();
  }

  private static JdbcTemplate jdbc(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }
}
