package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.guard.testing.Cluster;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.WritableReplica;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** On a direct connection to MySQL, the token commits itself. That must not harm a replica. */
@Tag("full")
class DirectReplicationTest {
  private static Cluster cluster;

  private final Site site = new Site(cluster, Store.MEMORY);
  private final WritableReplica replica = new WritableReplica(site);
  private final JdbcTemplate primary = site.admin(Target.PRIMARY);
  private Bank bank;

  @BeforeAll
  static void startServers() {
    Database.MYSQL.assumeAvailable();
    cluster = new Cluster(DatabaseProgram.MYSQL);
  }

  @AfterAll
  static void stopServers() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @AfterEach
  void stop() {
    try (site;
        replica) {
      primary.execute("SET GLOBAL read_only = OFF, GLOBAL binlog_format = 'ROW'");
      if (bank != null) {
        bank.close();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"STATEMENT, STATEMENT", "ROW, STATEMENT", "MIXED, STATEMENT", "MIXED, MIXED"})
  void binlogFormat_replicaKeepsRunning_andHasTheSameRows(String atFirst, String later) {
    primary.execute("SET GLOBAL binlog_format = " + atFirst);
    warmUp(site.url(Target.PRIMARY));
    primary.execute("SET GLOBAL binlog_format = " + later);
    reconnect();
    assertThat(bank.jdbc.queryForObject("SELECT @@binlog_format", String.class)).isEqualTo(later);

    deposit("a");
    deposit("b");
    bank.calls.readOnly("a", () -> bank.balance("a"));
    bank.calls.shared("new", () -> bank.balance("a"));

    replica.catchUp();
    assertThat(guardRows(Target.REPLICA)).hasSize(3).isEqualTo(guardRows(Target.PRIMARY));
    assertThat(Site.rows(site.admin(Target.REPLICA))).containsEntry("a", 4).containsEntry("b", 1);
    assertThat(replica.localWrites()).isEmpty();
  }

  /** Only the lock "a" has a guard row. */
  static Stream<Arguments> reads() {
    return Stream.of("readOnly", "transactional", "shared")
        .flatMap(call -> Stream.of(Arguments.of(call, "a"), Arguments.of(call, "b")));
  }

  @ParameterizedTest
  @MethodSource("reads")
  void addressMovesToAWritableReplica_readStoresNoTokenThere(String call, String id) {
    int port = cluster.port(Target.PRIMARY);
    try (TcpProxy address = TcpProxy.ofBytes("127.0.0.1", port)) {
      warmUp(
          site.url(Target.PRIMARY)
              .replace("127.0.0.1:" + port, address.host() + ":" + address.port()));
      replica.catchUp();
      address.redirect(cluster.port(Target.REPLICA));
      reconnect();

      assertThat(readWithoutStoring(Target.REPLICA, call, id)).isNull();
      assertThat(replica.localWrites()).isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("reads")
  void serverBecomesReadOnly_privilegedReadStoresNoToken(String call, String id) {
    warmUp(cluster.adminUrl(Target.PRIMARY, site.name));
    primary.execute("SET GLOBAL read_only = ON");

    assertThat(readWithoutStoring(Target.PRIMARY, call, id))
        .hasMessageContaining("cannot write the guard table");
  }

  /** Returns what the call has thrown, or null. */
  private Throwable readWithoutStoring(Target target, String call, String id) {
    List<Map<String, Object>> before = guardRows(target);
    Runnable read = () -> assertThat(bank.balance("a")).isEqualTo(3);
    Throwable thrown =
        catchThrowable(() -> {
          switch (call) {
            case "readOnly" -> bank.calls.readOnly(id, read);
            case "shared" -> bank.calls.shared(id, read);
            default -> bank.calls.transactional(id, read);
          }
        });

    assertThat(guardRows(target)).isEqualTo(before);
    String refused =
        "SELECT SUM(sum_errors) FROM performance_schema.events_statements_summary_by_digest"
            + " WHERE schema_name = DATABASE() AND digest_text LIKE 'INSERT%binlog_format%'";
    assertThat(site.admin(target).queryForObject(refused, Long.class))
        .as("the short path's upsert has refused the server")
        .isPositive();
    return thrown;
  }

  private void warmUp(String url) {
    bank =
        new Bank.Setup(url, Bank.Access.JDBC)
            .store(site.storeAddress())
            .direct(true)
            .with(Bank.SHORT_WAIT)
            .start();
    // For an unprivileged user, the first write only establishes that the server is a primary.
    deposit("a");
    deposit("a");
    String marksRead = "SHOW GLOBAL STATUS LIKE 'Com_release_savepoint'";
    Map<String, Object> before = primary.queryForMap(marksRead);
    deposit("a");
    assertThat(primary.queryForMap(marksRead)).as("the connection is direct").isEqualTo(before);
  }

  private void reconnect() {
    bank.pool.getHikariPoolMXBean().softEvictConnections();
  }

  private void deposit(String id) {
    bank.calls.transactional(id, () -> bank.deposit(id, 1));
  }

  private List<Map<String, Object>> guardRows(Target target) {
    return site.admin(target)
        .queryForList("SELECT HEX(resource), token, checks FROM holdfast_guard ORDER BY resource");
  }
}
