package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client holds back its calls while a sentinel replaces a primary that is still running. */
@Tag("slow")
class PlannedFailoverTest {

  private static final Duration WAIT = Duration.ofSeconds(30);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private RedisSentinel group;

  @BeforeEach
  void start() {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    group =
        RedisSentinel.builder()
            .servers(server -> server.config("enable-debug-command local"))
            .downAfter(WAIT)
            .start();
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    if (group != null) {
      group.close();
    }
  }

  private static Object command(RedisServer server, String... words) {
    try (RawRedis raw = server.raw()) {
      return raw.command(words);
    }
  }

  private void startFailover() {
    await()
        .atMost(WAIT)
        .ignoreExceptions()
        .until(
            () -> "OK".equals(command(group.sentinels().get(0), "SENTINEL", "FAILOVER", "main")));
  }

  private void startFailoverThatCannotPromote(Duration timeout) {
    group
        .replicas()
        .forEach(
            replica -> command(replica, "ACL", "SETUSER", "default", "-slaveof", "-replicaof"));
    command(
        group.sentinels().get(0),
        "SENTINEL",
        "SET",
        "main",
        "failover-timeout",
        Long.toString(timeout.toMillis()));
    startFailover();
  }

  /** The sentinel tries the promotion after it has announced the failover to its subscribers. */
  private void awaitRefusedPromotion() {
    await()
        .atMost(WAIT)
        .until(() ->
            group.replicas().stream()
                .anyMatch(replica -> !List.of().equals(command(replica, "ACL", "LOG"))));
  }

  private boolean isFailingOver() {
    return String.valueOf(command(group.sentinels().get(0), "SENTINEL", "MASTER", "main"))
        .contains("failover_in_progress");
  }

  private static void awaitPromotion(List<RedisServer> replicas) {
    await()
        .atMost(WAIT)
        .ignoreExceptions()
        .until(() ->
            replicas.stream()
                .anyMatch(replica ->
                    String.valueOf(command(replica, "INFO", "replication"))
                        .contains("role:master")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "?minReplicas=1", "?layout=redisson"})
  @CiCases("''")
  void callsBetweenPromotionAndSwitch_takeEffectOnTheNewPrimary(String options) throws Exception {
    RedisServer former = group.primary();
    List<RedisServer> replicas = group.replicas();
    try (LockClient a = TestClients.lenientBuilder(group.uri() + options).connect();
        LockClient b = LockClient.connect(group.uri() + options)) {
      Lease held = a.lock("handoff").acquire(WAIT);
      CompletableFuture<Lease> waiter = b.lock("handoff").acquireAsync(WAIT);
      awaitWaiter(former);
      startFailover();
      awaitPromotion(replicas);

      Future<?> release = threads.submit(held::close);
      DistributedLock fresh = a.lock("fresh");
      assertThat(fresh.tryLock()).isTrue();

      release.get();
      try (Lease _ = waiter.get()) {
        assertThat(
                command(
                    group.awaitNewPrimary(former), "EXISTS", "{hf:0}:l:fresh", "{hf:0}:l:handoff"))
            .isEqualTo(2L);
      }
      fresh.unlock();
    }
  }

  private static void awaitWaiter(RedisServer primary) {
    await().atMost(WAIT).until(() -> command(primary, "EXISTS", "{hf:0}:q:handoff").equals(1L));
  }

  /** The holder bypasses the sentinels, and so releases on the former primary. */
  @Test
  void grantsThatTheFormerPrimarySends_areNotAccepted() throws Exception {
    RedisServer former = group.primary();
    List<RedisServer> replicas = group.replicas();
    try (LockClient direct = LockClient.connect(former.uri() + "?longestTtl=0s");
        LockClient client = LockClient.connect(group.uri() + "?longestTtl=0s")) {
      Lease held = direct.lock("handoff").acquire(WAIT);
      CompletableFuture<Lease> waiter = client.lock("handoff").acquireAsync(WAIT);
      awaitWaiter(former);
      command(former, "CLIENT", "PAUSE", "30000", "WRITE");
      CompletableFuture<Lease> inFlight = client.lock("in-flight").acquireAsync(WAIT);
      startFailover();
      awaitPromotion(replicas);
      command(former, "CLIENT", "UNPAUSE");
      held.close();

      try (Lease _ = inFlight.get()) {
        assertThat(command(group.awaitNewPrimary(former), "EXISTS", "{hf:0}:l:in-flight"))
            .isEqualTo(1L);
      }
      assertThat(waiter).isNotDone();
    }
  }

  @Test
  void clientThatConnectsDuringAFailover_acquiresOnlyAfterItsAbort() throws Exception {
    startFailoverThatCannotPromote(Duration.ofSeconds(2));
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast.redis.topology");
        LockClient client = LockClient.connect(group.uri());
        Lease _ = client.lock("n").acquire(WAIT)) {
      assertThat(isFailingOver()).isFalse();
      assertThat(log.messages()).noneMatch(text -> text.contains(":" + group.primary().port()));
    }
  }

  @Test
  @Tag("full")
  void stuckFailover_holdsGrantsBackOnlyForALimitedTime() throws Exception {
    startFailoverThatCannotPromote(Duration.ofMinutes(5));
    try (LockClient client = LockClient.connect(group.uri());
        Lease _ = client.lock("n").acquire(WAIT)) {
      assertThat(isFailingOver()).isTrue();
    }
  }

  @Test
  void stuckFailover_losesNoLease_andStillHoldsGrantsBack() throws Exception {
    keepsLeasesInAStuckFailover(() -> {});
  }

  @Test
  @Tag("full")
  void reconnectDuringAStuckFailover_losesNoLease() throws Exception {
    keepsLeasesInAStuckFailover(() -> killLockConnections(group.primary()));
  }

  /** A new replication id makes the clients recover as they do after a restart. */
  @Test
  @Tag("full")
  void recoveryDuringAStuckFailover_losesNoLease() throws Exception {
    keepsLeasesInAStuckFailover(() -> {
      command(group.primary(), "DEBUG", "CHANGE-REPL-ID");
      killLockConnections(group.primary());
    });
  }

  private static void killLockConnections(RedisServer server) {
    String.valueOf(command(server, "CLIENT", "LIST"))
        .lines()
        .filter(line -> line.contains(" name=holdfast:"))
        .map(line -> line.substring("id=".length(), line.indexOf(' ')))
        .forEach(id -> command(server, "CLIENT", "KILL", "ID", id));
  }

  /** Calls are held back for 5 s, which would end the short TTLs and shorten a lease time. */
  private void keepsLeasesInAStuckFailover(Runnable fault) throws Exception {
    List<LockClient> clients = new ArrayList<>();
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast.redis.topology")) {
      Map<String, Lease> leases = new LinkedHashMap<>();
      for (String options :
          List.of(
              "ttl=30s", "ttl=5s", "ttl=5s&minReplicas=1", "ttl=5s&layout=redisson", "ttl=8s")) {
        LockClient client = LockClient.connect(group.uri() + "?" + options);
        clients.add(client);
        leases.put(options, client.lock(options).acquire(WAIT));
      }
      startFailoverThatCannotPromote(Duration.ofMinutes(5));
      awaitRefusedPromotion();
      fault.run();

      Duration leaseTime = Duration.ofSeconds(20);
      try (Lease fresh = clients.get(0).lock("fresh").leaseTime(leaseTime).acquire(WAIT)) {
        assertThat(log.messages()).anyMatch(text -> text.contains("no outcome"));
        assertThat(leases).allSatisfy((name, held) -> assertThat(held.isHeld()).as(name).isTrue());
        assertThat(fresh.remaining()).isGreaterThan(leaseTime.minusSeconds(3));
      }

      assertThat(isFailingOver()).isTrue();
      try (LockClient other = LockClient.connect(group.primary().uri())) {
        leases.keySet().forEach(name -> assertThat(other.lock(name).tryLock()).as(name).isFalse());
      }
      assertThat(command(group.primary(), "EXISTS", "ttl=5s&layout=redisson")).isEqualTo(1L);
    } finally {
      clients.forEach(LockClient::close);
    }
  }

  @Test
  void userWhoMayNotHearTheStart_isWarned_andReleasesDuringAPausedFailover() throws Exception {
    String acl =
        "ACL SETUSER old on >secret resetchannels &+switch-master -@all +hello +auth"
            + " +client|setname +subscribe +unsubscribe +ping +sentinel|get-master-addr-by-name"
            + " +sentinel|master";
    group.sentinels().forEach(sentinel -> command(sentinel, acl.split(" ", -1)));
    List<RedisServer> replicas = group.replicas();
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast.redis.topology");
        LockClient client =
            LockClient.connect(group.uri() + "?sentinelUser=old&sentinelPassword=secret")) {
      await().atMost(WAIT).until(() -> log.messages().toString().contains("&+try-failover"));
      Lease held = client.lock("n").acquire(WAIT);
      CompletableFuture<Lease> waiter = client.fairLock("n").acquireAsync(WAIT);
      command(group.primary(), "CLIENT", "PAUSE", "30000", "WRITE");
      startFailover();
      awaitPromotion(replicas);

      held.close();

      waiter.get().close();
    }
  }
}
