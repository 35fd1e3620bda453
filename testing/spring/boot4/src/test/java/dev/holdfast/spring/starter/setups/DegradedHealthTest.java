package dev.holdfast.spring.starter.setups;

import static java.time.Duration.ofSeconds;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.boot.store.LockHealth;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests the health of a client whose store still answers queries, but grants no locks. */
@Tag("slow")
class DegradedHealthTest {
  private static final Duration TIMEOUT = ofSeconds(60);

  private interface Step {
    void run() throws Exception;
  }

  @ParameterizedTest
  @CsvSource({
    "redis, '', maxmemory, OOM",
    "redis, '', min-replicas-to-write, NOREPLICAS",
    "redis, ?layout=redisson, maxmemory, OOM",
    "redis-plain, '', maxmemory, OOM",
    "redis-plain, '', min-replicas-to-write, NOREPLICAS"
  })
  void redisThatRefusesWrites(String scheme, String options, String setting, String reason)
      throws Exception {
    try (RedisServer redis = RedisServer.start()) {
      assertDegradedDuring(
          redis.uri().replace("redis:", scheme + ":") + options,
          () -> configure(redis, setting, "1"),
          () -> configure(redis, setting, "0"),
          reason);
    }
  }

  @Test
  void redlockWithTwoFullNodes() throws Exception {
    try (RedisServer a = RedisServer.start();
        RedisServer b = RedisServer.start();
        RedisServer c = RedisServer.start()) {
      assertDegradedDuring(
          List.of(a, b, c).stream()
              .map(it -> it.host() + ":" + it.port())
              .collect(joining(",", "redlock://", "?longestTtl=0s")),
          () -> List.of(a, b).forEach(node -> configure(node, "maxmemory", "1")),
          () -> configure(a, "maxmemory", "0"),
          "OOM");
    }
  }

  @Test
  void etcdAtItsQuota() throws Exception {
    try (EtcdServer etcd = EtcdServer.start()) {
      RawEtcd raw = etcd.raw();
      String alarm = "{\"action\":\"%s\",\"alarm\":\"NOSPACE\",\"memberID\":\"1\"}";
      assertDegradedDuring(
          etcd.uri() + "?connectTimeout=30s",
          () -> raw.call("maintenance/alarm", alarm.formatted("ACTIVATE")),
          () -> raw.call("maintenance/alarm", alarm.formatted("DEACTIVATE")),
          "space exceeded");
    }
  }

  @Test
  void zooKeeperThatDeniesNewNodes() throws Exception {
    try (ZooKeeperNode node = ZooKeeperNode.start();
        ZooKeeper raw = node.client()) {
      raw.create("/hf", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      assertDegradedDuring(
          node.uri() + "?connectTimeout=30s",
          () -> permit(raw, "/hf", ZooDefs.Perms.ALL & ~ZooDefs.Perms.CREATE),
          () -> permit(raw, "/hf", ZooDefs.Perms.ALL),
          "no permission");
    }
  }

  private static void permit(ZooKeeper raw, String path, int permissions) throws Exception {
    var acl = raw.getACL(path, null);
    acl.forEach(entry -> entry.setPerms(permissions));
    raw.setACL(path, acl, -1);
    for (String child : raw.getChildren(path, false)) {
      permit(raw, path + "/" + child, permissions);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  @CiCases({"POSTGRESQL", "MYSQL"})
  void databaseThatRejectsNewRows(Database database) throws Exception {
    String url = database.create();
    JdbcTemplate jdbc = Database.jdbc(url);
    String trigger = "CREATE TRIGGER reject BEFORE INSERT ON holdfast_resource FOR EACH ROW ";
    String postgresql =
        "CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql"
            + " AS 'BEGIN RAISE ''no room''; END'; "
            + trigger
            + "EXECUTE FUNCTION reject()";
    String mysql = trigger + "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'no room'";
    assertDegradedDuring(
        url + "&createTables=true",
        () -> jdbc.execute(database.isPostgresql() ? postgresql : mysql),
        () ->
            jdbc.execute(
                "DROP TRIGGER reject" + (database.isPostgresql() ? " ON holdfast_resource" : "")),
        "no room");
  }

  @Test
  @Tag("full")
  void postgresqlWhoseLockTableIsBeingIndexed() throws Exception {
    String url = Database.POSTGRESQL.create();
    try (Connection migration = DriverManager.getConnection(url);
        Statement statement = migration.createStatement()) {
      migration.setAutoCommit(false);
      assertDegradedDuring(
          url + "&createTables=true",
          () -> statement.execute("LOCK TABLE holdfast_resource IN SHARE MODE"),
          migration::rollback,
          "another transaction has locked");
    }
  }

  @Test
  void missingReplicas_stayVisibleAfterTheSessionHasExpired_andTheDoctorExplainsThem() {
    try (RedisServer redis = RedisServer.start();
        LockClient client = LockClient.builder(redis.uri()).sessionTtl(ofSeconds(2)).connect()) {
      client.lock("first").acquireAsync().join().close();
      configure(redis, "min-replicas-to-write", "1");
      CompletableFuture<Lease> waiter = client.lock("next").acquireAsync(ofSeconds(100));

      await().atMost(TIMEOUT).until(() -> details(client).get("session").equals("NONE"));
      assertDegraded(client, "min-replicas-to-write");
      assertThat(client.diagnose())
          .filteredOn(finding -> finding.status() == StoreFinding.Status.FAILED)
          .isNotEmpty()
          .allSatisfy(finding -> {
            assertThat(finding.detail()).contains("NOREPLICAS", "min-replicas-to-write");
            assertThat(finding.remedy()).doesNotContain("permission");
          });

      configure(redis, "min-replicas-to-write", "0");
      waiter.join().close();
      assertThat(client.storeProblem()).isEmpty();
    }
  }

  @Test
  void pause_isVisibleUntilItEnds_withoutAnotherAcquisition() throws Exception {
    try (RedisServer redis = RedisServer.builder().firstStart().start();
        LockClient client =
            LockClient.builder(redis.uri() + "?longestTtl=8s&local=false")
                .sessionTtl(ofSeconds(8))
                .connect()) {
      CompletableFuture<Lease> waiter = client.lock("first").acquireAsync(TIMEOUT);
      await().atMost(TIMEOUT).until(() -> client.storeProblem().isPresent());
      assertThat(waiter.cancel(false)).isTrue();
      assertDegraded(client, "grants no locks while holders reclaim their leases");

      // Shorter than the time for which a failure is remembered.
      await().atMost(ofSeconds(25)).until(() -> details(client).get("degraded").equals(false));
      assertThat(client.lock("second").tryAcquire(Duration.ZERO)).isPresent();
    }
  }

  @Test
  @Tag("full")
  void oneFullPrimaryOfACluster_isNotHiddenByTheOthers() {
    try (RedisCluster cluster = RedisCluster.builder().start();
        LockClient client = LockClient.connect(cluster.uri())) {
      List<String> names = IntStream.range(0, 100).mapToObj(i -> "n" + i).toList();
      assertThat(names).allMatch(name -> canLock(client, name));
      configure(cluster.primaries().get(0), "maxmemory", "1");

      List<String> working = names.stream().filter(name -> canLock(client, name)).toList();
      assertThat(working).isNotEmpty().hasSizeLessThan(100).allMatch(name -> canLock(client, name));
      assertThat(details(client).get("reason")).asString().contains("OOM");

      configure(cluster.primaries().get(0), "maxmemory", "0");
      assertThat(names).allMatch(name -> canLock(client, name));
      assertThat(details(client)).containsEntry("degraded", false);
    }
  }

  private static void assertDegradedDuring(String address, Step begin, Step end, String reason)
      throws Exception {
    try (LockClient client = LockClient.connect(address);
        LockClient rival = LockClient.connect(address);
        Lease held = rival.lock("busy").acquire(TIMEOUT)) {
      assertThat(client.lock("busy").tryAcquire(Duration.ZERO)).isEmpty();
      assertThat(details(client)).containsEntry("degraded", false);

      begin.run();
      assertThatThrownBy(() -> client.lock("free").tryAcquire(Duration.ZERO))
          .isInstanceOf(HoldfastException.class);
      assertDegraded(client, reason);
      // Some stores can still report a busy lock. That is no recovery.
      var _ = catchThrowable(() -> client.lock("busy").tryAcquire(Duration.ZERO));
      assertDegraded(client, reason);

      end.run();
      client.lock("free").acquire(TIMEOUT).close();
      assertThat(details(client)).containsEntry("degraded", false).doesNotContainKey("reason");
      assertThat(held.isHeld()).isTrue();
    }
  }

  private static void assertDegraded(LockClient client, String reason) {
    LockHealth health = LockHealth.of(client);
    assertThat(health.up()).as("%s", health).isTrue();
    assertThat(health.details()).containsEntry("degraded", true);
    assertThat(health.details().get("reason")).asString().contains(reason);
    assertThat(client.storeProblem().orElseThrow()).contains(reason);
  }

  private static Map<String, Object> details(LockClient client) {
    return LockHealth.of(client).details();
  }

  private static boolean canLock(LockClient client, String name) {
    return catchThrowable(() -> client.lock(name).acquire(TIMEOUT).close()) == null;
  }

  private static void configure(RedisServer redis, String setting, String value) {
    try (RawRedis raw = redis.raw()) {
      raw.command("CONFIG", "SET", setting, value);
    }
  }
}
