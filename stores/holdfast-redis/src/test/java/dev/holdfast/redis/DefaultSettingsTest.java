package dev.holdfast.redis;

import static dev.holdfast.redis.RestartFixture.callOf;
import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.Permits;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A single server loses data under clients without any option. A holder has 40 locks, of which 20
 * were granted just before the fault, and a rival asks for all of them.
 */
@Tag("slow")
class DefaultSettingsTest {

  @AutoClose RestartFixture redis;

  private List<Lease> startAndHold(String... config) throws InterruptedException {
    var server = RedisServer.builder().config("repl-diskless-sync-delay 0");
    List.of(config).forEach(server::config);
    redis = new RestartFixture(server.start(), "");
    return redis.hold("early", 20);
  }

  private static List<CompletableFuture<Lease>> requestAll(LockClient rival, List<Lease> leases) {
    return leases.stream().map(it -> rival.lock(it.name()).acquireAsync(WAIT_TIMEOUT)).toList();
  }

  /** Waits for longer than a first start or a flush would pause. */
  private static void assertNoneGranted(List<CompletableFuture<Lease>> requests) {
    await().during(ofSeconds(4)).until(() -> requests.stream().noneMatch(it -> it.isDone()));
  }

  private static void assertStored(List<Lease> leases, LockClient other) {
    for (Lease lease : leases) {
      assertThat(lease.isHeld()).as(lease.name()).isTrue();
      assertThat(other.lock(lease.name()).inspect().holders())
          .extracting(LockView.Holder::fencingToken)
          .containsExactly(lease.fencingToken());
    }
  }

  @Test
  void emptyRestart_thatANewClientReachesFirst() throws Exception {
    List<Lease> leases = startAndHold();
    redis.disconnect();
    redis.server.restartWithoutData();
    try (TcpProxy route = TcpProxy.to(redis.server.host(), redis.server.port());
        LockClient rival =
            LockClient.connect("redis://127.0.0.1:" + route.port() + "?timeout=30s")) {
      // Only this call ends the short pause, so the holder is in time however slow the machine is.
      HeldRequest endOfPause = route.hold(callOf("await-grace"));
      var requests = requestAll(rival, leases);
      await().until(redis::isPaused);
      endOfPause.awaitIntercepted(WAIT_TIMEOUT);
      redis.reconnect();
      endOfPause.release();

      assertNoneGranted(requests);
      assertStored(leases, rival);
    }
  }

  @Test
  void emptyRestart_withARivalFromBefore_andAHolderThatStaysCutOff() throws Exception {
    List<Lease> leases = startAndHold();
    LockClient rival = redis.rival();
    redis.disconnect();
    redis.server.restartWithoutData();

    assertNoneGranted(requestAll(rival, leases));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restartFromOlderData_andALateHolder(boolean appendOnly) throws Exception {
    List<Lease> leases = startAndHold("appendonly " + (appendOnly ? "yes" : "no"));
    // Either way, the files get no further write.
    redis.command(
        appendOnly ? new String[] {"CONFIG", "SET", "appendonly", "no"} : new String[] {"SAVE"});
    leases.addAll(redis.hold("late", 20));
    redis.disconnect();
    redis.server.kill();
    redis.server.restartWithData();
    assertThat(redis.command("EXISTS", "{hf:0}:l:early0", "{hf:0}:l:late0")).isEqualTo(1L);
    LockClient rival = redis.rival();

    assertNoneGranted(requestAll(rival, leases));
    redis.reconnect();
    assertStored(leases, rival);
  }

  @Test
  void addressThatMovesToAPromotedReplica_onAServiceThatHidesItsIds() throws Exception {
    try (RedisServer primary = RedisServer.builder().config("repl-diskless-sync-delay 0").start();
        RedisServer replica = RedisServer.builder().replicaOf(primary).start();
        RawRedis raw = replica.raw();
        RewritingProxy before = RewritingProxy.hiding(primary, "run_id");
        RewritingProxy after = RewritingProxy.hiding(replica, "run_id");
        TcpProxy address = TcpProxy.to("127.0.0.1", before.port());
        LockClient holder = LockClient.connect("redis://127.0.0.1:" + address.port())) {
      primary.awaitReplicas(1);
      Lease early = holder.lock("early").acquire(WAIT_TIMEOUT);
      await().until(() -> raw.command("EXISTS", "{hf:0}:l:early").equals(1L));
      raw.command("REPLICAOF", "NO", "ONE");
      List<Lease> leases = List.of(early, holder.lock("late").acquire(WAIT_TIMEOUT));
      address.redirect(after.port());
      address.cut();

      await().until(() -> raw.command("EXISTS", "{hf:0}:l:late").equals(1L));
      await().untilAsserted(() -> assertStored(leases, holder));
      leases.forEach(Lease::close);
    }
  }

  @Test
  void addressThatMovesToAPromotedReplica() throws Exception {
    redis =
        new RestartFixture(RedisServer.builder().config("repl-diskless-sync-delay 0").start(), "");
    try (RedisServer replica = RedisServer.builder().replicaOf(redis.server).start();
        RawRedis raw = replica.raw()) {
      redis.server.awaitReplicas(1);
      List<Lease> leases = redis.hold("early", 20);
      await().until(() -> raw.command("EXISTS", "{hf:0}:l:early19").equals(1L));
      raw.command("REPLICAOF", "NO", "ONE");
      leases.addAll(redis.hold("late", 20));
      redis.disconnect();
      redis.server.kill();
      redis.proxy.redirect(replica.port());
      LockClient rival = redis.connect(replica.uri(), "rival");

      assertNoneGranted(requestAll(rival, leases));
      redis.reconnect();
      assertStored(leases, rival);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "run_id", "uptime_in_seconds"})
  void flush_keepsTheLocksOfAConnectedHolder_whateverTheServerHides(String field) throws Exception {
    startAndHold().forEach(Lease::close);
    redis.holder.close();
    redis.command("FLUSHALL");
    try (RewritingProxy proxy = RewritingProxy.hiding(redis.server, field)) {
      LockClient holder = redis.connect("redis://" + proxy.address(), "holder");
      List<Lease> leases =
          List.of(holder.lock("a").acquire(WAIT_TIMEOUT), holder.lock("b").acquire(WAIT_TIMEOUT));
      redis.command("FLUSHALL");

      LockClient rival = redis.connect("redis://" + proxy.address(), "rival");
      assertThat(rival.lock("a").tryLock()).isFalse();
      assertStored(leases, rival);
      leases.forEach(Lease::close);
      rival.lock("a").acquire(ZERO).close();
    }
  }

  /** To Redis, a holder in a long GC pause looks like one whose packets are delayed. */
  @Test
  void flush_awaitsAConnectedHolderThatIsStalled() throws Exception {
    List<Lease> leases = startAndHold();
    LockClient rival = redis.rival();
    redis.proxy.blackHole(Direction.TO_CLIENT);
    redis.command("FLUSHALL");
    var requests = requestAll(rival, leases);
    await().until(redis::isPaused);

    assertNoneGranted(requests);
    redis.proxy.heal();
    TestClients.assertCanLock(rival);
    assertStored(leases, rival);
  }

  /** {@code local=false} stands for any address that is not a loopback one. */
  @Test
  void flushOfARemoteServer_awaitsAHolderThatIsDisconnected() throws Exception {
    List<Lease> leases = startAndHold();
    LockClient rival = redis.connect(redis.server.uri() + "?local=false", "rival");
    TestClients.assertCanLock(rival);
    redis.disconnect();
    redis.command("FLUSHALL");

    assertNoneGranted(requestAll(rival, leases));
    redis.reconnect();
    assertStored(leases, rival);
  }

  @Test
  void flush_keepsPermits_whichCountWhenTheCapacityIsSetAgain() throws Exception {
    var _ = startAndHold();
    redis.holder.semaphore("s").trySetPermits(3);
    Permits permits = redis.holder.semaphore("s").acquire(2);
    redis.command("FLUSHALL");

    LockClient rival = redis.rival();
    TestClients.assertCanLock(rival);
    assertThat(rival.semaphore("s").inspect().holders()).hasSize(1);
    assertThat(rival.semaphore("s").trySetPermits(3)).isTrue();
    assertThat(permits.isHeld()).isTrue();
    assertThat(rival.semaphore("s").availablePermits()).isEqualTo(1);
    permits.close();
    assertThat(rival.semaphore("s").availablePermits()).isEqualTo(3);
  }

  /** The first shard to notice the flush begins the pauses of the others, without a session. */
  @Test
  void flushOfALocalCluster_keepsTheLocksOfEveryShard() throws Exception {
    try (RedisCluster cluster = RedisCluster.builder().replicas(0).start();
        LockClient holder = LockClient.connect(cluster.uri())) {
      List<Lease> leases = new ArrayList<>();
      for (int i = 0; i < 40; i++) {
        leases.add(holder.lock("n" + i).acquire(WAIT_TIMEOUT));
      }
      cluster.primaries().forEach(primary -> TestClients.command(primary, "FLUSHALL"));

      TestClients.assertCanLock(holder);

      await().untilAsserted(() -> assertStored(leases, holder));
      leases.forEach(Lease::close);
    }
  }

  @Test
  void clientThatClosesDuringItsRecoveryFromAFlush_isNotAwaited() throws Exception {
    startAndHold().forEach(Lease::close);
    for (int round = 0; round < 12; round++) {
      LockClient leaver = redis.rival();
      TestClients.assertCanLock(leaver);
      redis.command("FLUSHALL");
      CompletableFuture<Lease> next = redis.holder.lock("n").acquireAsync(ofSeconds(10));
      LockSupport.parkNanos(round * 500_000L);
      leaver.close();

      next.get().close();
    }
  }

  /** As in a test suite that flushes before each test. */
  @Test
  void onlyClientOfALocalServer_continuesAtOnceAfterEachFlush() throws Exception {
    startAndHold().forEach(Lease::close);
    for (int i = 0; i < 20; i++) {
      redis.command("FLUSHALL");
      assertThat(redis.holder.lock("n").tryLock()).isTrue();
      redis.holder.lock("n").unlock();
      redis.command("FLUSHALL");
      assertThat(redis.holder.countDownLatch("latch").trySetCount(1)).isTrue();
      await().atMost(ofSeconds(2)).until(() -> !redis.isPaused());
    }
    // The session's channel, the common one, and that of the last recovery.
    await().until(() -> ((List<?>) redis.command("PUBSUB", "CHANNELS")).size() == 3);
  }

  @Test
  void clientOfAnotherDatabase_isNoSignOfAFlush() throws Exception {
    var _ = startAndHold();
    LockClient remote = redis.connect(redis.server.uri() + "/1?local=false", "remote");

    assertThatThrownBy(() -> remote.lock("n").tryLock())
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("awaits any clients from before the server started");
  }

  @Test
  void firstStartOnLoopback_grantsWithinThreeSeconds_alsoAfterARestartWithoutSessions()
      throws Exception {
    try (RedisServer server = RedisServer.builder().firstStart().start()) {
      for (int start = 0; start < 2; start++) {
        // The server has started by now.
        long startedMillis = System.currentTimeMillis();
        try (LockClient client = LockClient.connect(server.uri());
            RawRedis raw = server.raw()) {
          assertThat(client.countDownLatch("opens a session").trySetCount(1)).isEqualTo(start == 0);
          if (raw.command("HGET", "{hf:0}:s", "@") instanceof String pause) {
            assertThat(Long.parseLong(pause.split(" ", -1)[2])).isLessThan(startedMillis + 3_000);
          }
          client.lock("n").acquire(ZERO).close();
        }
        server.restartWithData();
      }
    }
  }
}
