package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockView;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.server.RawRedis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Redlock over five servers, with and without node failures. */
@SuppressWarnings("LockNotBeforeTry")
class RedlockTest {

  private static RedlockServers nodes;

  @BeforeAll
  static void start() {
    nodes = RedlockServers.start(5);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static long millisSince(long startNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  private static long scriptCallCount(RawRedis raw) {
    return raw.commandStats().getOrDefault("evalsha", 0L);
  }

  @Test
  void acquireAndRelease_costOneCommandEach_onEachNode() {
    try (LockClient client = nodes.connect("&ttl=60s")) {
      // Warms up the script caches. Calls return once a quorum replies, so wait for the other
      // nodes, or their warm-up commands would be counted.
      client.lock("warm").lock();
      await().until(() -> nodes.countWithKey("warm") == 5);
      client.lock("warm").unlock();
      await().until(() -> nodes.countWithKey("warm") == 0);
      for (int node = 0; node < nodes.size(); node++) {
        nodes.command(node, "CONFIG", "RESETSTAT");
      }
      DistributedLock lock = client.lock("counted");
      lock.lock();
      await().until(() -> nodes.countWithKey("counted") == 5);
      lock.unlock();
      await().until(() -> nodes.countWithKey("counted") == 0);
      for (int node = 0; node < nodes.size(); node++) {
        try (RawRedis raw = nodes.get(node).raw()) {
          assertThat(scriptCallCount(raw)).isEqualTo(2);
        }
      }
    }
  }

  @Test
  void waiter_acquiresOnRelease_withHigherToken() throws Exception {
    try (LockClient a = nodes.connect("&ttl=60s");
        LockClient b = nodes.connect("&ttl=60s")) {
      Lease first = a.lock("n").acquire(Duration.ofSeconds(5));
      CompletableFuture<Lease> waiting =
          b.lock("n").acquireAsync(Duration.ofSeconds(40)).toCompletableFuture();
      await()
          .until(() ->
              nodes
                  .command(0, "PUBSUB", "NUMSUB", "holdfast:free:n")
                  .equals("[holdfast:free:n, 1]"));
      first.close();
      // Without a release notification, the waiter would poll only after a third of the TTL.
      try (Lease second = waiting.get(10, TimeUnit.SECONDS)) {
        assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
      }
    }
    await().until(() -> nodes.countWithKey("n") == 0);
  }

  @Test
  void tryLock_heldByAnother_isFalse_andLeavesNothing() {
    try (LockClient a = nodes.connect("");
        LockClient b = nodes.connect("")) {
      a.lock("t").lock();
      assertThat(b.lock("t").tryLock()).isFalse();
      List<LockView> snapshots = b.inspect("t");
      assertThat(snapshots).hasSize(1);
      LockView.Holder holder = snapshots.get(0).holders().get(0);
      assertThat(holder.party()).isEqualTo(LockView.Party.UNKNOWN);
      assertThat(holder.remaining()).isPositive();
      a.lock("t").unlock();
      assertThat(b.lock("t").tryLock()).isTrue();
      b.lock("t").unlock();
    }
  }

  /** In the basic algorithm, concurrent requests can split the vote so that none of them wins. */
  @Test
  void concurrentTryLocks_exactlyOneSucceeds() throws Exception {
    List<LockClient> clients = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      clients.add(nodes.connect("&ttl=30s"));
    }
    for (int round = 0; round < 30; round++) {
      String name = "at-once-" + round;
      CyclicBarrier start = new CyclicBarrier(clients.size());
      List<CompletableFuture<Boolean>> results = new ArrayList<>();
      for (LockClient client : clients) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        results.add(result);
        new Thread(
                () -> {
                  try {
                    start.await();
                    result.complete(client.lock(name).tryLock());
                  } catch (Exception failure) {
                    result.completeExceptionally(failure);
                  }
                })
            .start();
      }
      int winners = 0;
      for (CompletableFuture<Boolean> result : results) {
        winners += result.get(20, TimeUnit.SECONDS) ? 1 : 0;
      }
      assertThat(winners).as("round %d", round).isEqualTo(1);
    }
    clients.forEach(LockClient::close);
  }

  @Test
  @Tag("slow")
  void foreignKeyOnOneNode_isLeftIntact() {
    nodes.command(1, "SET", "f", "foreign", "PX", "60000");
    try (LockClient client = nodes.connect("&ttl=4s")) {
      DistributedLock lock = client.lock("f");
      lock.lock();
      long heldNanos = System.nanoTime();
      await().until(() -> millisSince(heldNanos) > 5_000);
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      lock.unlock();
    }
    await().until(() -> nodes.countWithKey("f") == 1);
    assertThat(nodes.value(1, "f")).isEqualTo("foreign");
  }

  @Test
  void foreignKeyOnMajority_blocksUntilItExpires() throws Exception {
    for (int node = 0; node < 3; node++) {
      nodes.command(node, "SET", "m", "foreign", "PX", "60000");
    }
    try (LockClient client = nodes.connect("")) {
      assertThat(client.lock("m").tryLock()).isFalse();
      await().until(() -> nodes.countWithKey("m") == 3);
      assertThat(client.inspect("m").get(0).holders().get(0).party())
          .isEqualTo(LockView.Party.UNKNOWN);
      for (int node = 0; node < 3; node++) {
        nodes.command(node, "PEXPIRE", "m", "700");
      }
      assertThat(client.lock("m").tryLock(8, TimeUnit.SECONDS)).isTrue();
      client.lock("m").unlock();
    }
  }

  @Test
  void renewal_restoresLostKeys() {
    try (LockClient client = nodes.connect("&ttl=6s")) {
      DistributedLock lock = client.lock("r");
      lock.lock();
      await().until(() -> nodes.countWithKey("r") == 5);
      nodes.command(0, "DEL", "r");
      nodes.command(3, "DEL", "r");
      await().until(() -> nodes.countWithKey("r") == 5);
      assertThat(nodes.value(0, "holdfast:fence:r")).isEqualTo(nodes.value(1, "holdfast:fence:r"));
      lock.unlock();
    }
  }

  @Test
  void keyOverwrittenOnAQuorum_leaseIsLost() throws Exception {
    try (LockClient client = nodes.connect("&ttl=1s")) {
      Optional<Lease> lease = client.lock("l").tryAcquire(Duration.ZERO);
      for (int node = 0; node < 3; node++) {
        nodes.command(node, "SET", "l", "foreign", "PX", "60000");
      }
      await().until(() -> !lease.orElseThrow().isHeld());
      assertThatThrownBy(() -> lease.orElseThrow().close()).isInstanceOf(LockLostException.class);
    }
    assertThat(nodes.value(0, "l")).isEqualTo("foreign");
  }

  @Test
  @Tag("slow")
  void twoNodesKilled_locksWork_threeKilled_noQuorumAndNoKeysLeft() throws Exception {
    try (LockClient client = nodes.connect("&ttl=6s")) {
      DistributedLock held = client.lock("k");
      held.lock();
      nodes.get(0).kill();
      nodes.get(1).kill();
      long startNanos = System.nanoTime();
      assertThat(client.lock("k2").tryLock(4, TimeUnit.SECONDS)).isTrue();
      client.lock("k2").unlock();
      await().until(() -> millisSince(startNanos) > 7_000);
      assertThat(held.isHeldByCurrentThread()).isTrue();
      held.unlock();

      nodes.get(2).kill();
      long noQuorumNanos = System.nanoTime();
      assertThatThrownBy(() -> client.lock("k3").tryLock(1, TimeUnit.SECONDS))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("no quorum")
          .hasMessageContaining("2 of 5 nodes available, 3 required");
      assertThat(millisSince(noQuorumNanos)).isGreaterThan(800);
      await().until(() -> nodes.countWithKey("k3") == 0);
    } finally {
      for (int node = 0; node < 3; node++) {
        nodes.get(node).restartWithoutData();
      }
    }
  }

  @Test
  void pausedNode_causesNoDelay_andKeepsNoKey() throws Exception {
    try (PausableTime time = new PausableTime();
        LockClient client =
            LockClient.builder(nodes.uri("&ttl=30s&nodeTimeout=8s&timeout=4m"))
                .time(time, time)
                .connect()) {
      // The node then has only the acquire script, so the client must send the release again.
      nodes.command(4, "SCRIPT", "FLUSH");
      client.lock("warm").lock();
      await().until(() -> nodes.countWithKey("warm") == 5);
      nodes.get(4).pause();
      try (var noTimeouts = time.pauseTimers()) {
        client.lock("p").lock();
        client.lock("p").unlock();
      } finally {
        nodes.get(4).resume();
      }
      await().until(() -> nodes.value(4, "holdfast:fence:p") != null);
      await().until(() -> nodes.countWithKey("p") == 0);
      client.lock("warm").unlock();
    }
  }

  @Test
  void restartedNodes_haveNoVote() {
    String uri = nodes.uri("").replace("longestTtl=0s", "longestTtl=50m");
    assertThatThrownBy(
            () -> {
              try (LockClient client = LockClient.connect(uri)) {
                client.lock("v").tryLock();
              }
            })
        .isInstanceOf(StoreUnavailableException.class)
        .hasMessageContaining("0 of 5 nodes available")
        .hasMessageContaining("may have forgotten locks");
    assertThat(nodes.countWithKey("v")).isZero();
  }

  @Test
  void ttlAboveLongestTtl_isRejected() {
    String uri = nodes.uri("&ttl=20s").replace("longestTtl=0s", "longestTtl=10s");
    assertThatThrownBy(() -> LockClient.connect(uri))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("longestTtl=10s");
  }

  @Test
  void unsupportedFeatures_areRejected_withAdviceToUseRedisStore() {
    try (LockClient client = nodes.connect("")) {
      assertThatThrownBy(() -> client.lock("n").fair().tryLock())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("redis://");
      assertThatThrownBy(() -> client.readWriteLock("n"))
          .isInstanceOf(UnsupportedOperationException.class)
          .hasMessageContaining("redis://");
      assertThatThrownBy(() -> client.semaphore("n"))
          .isInstanceOf(UnsupportedOperationException.class)
          .hasMessageContaining("redis://");
      assertThatThrownBy(() -> client.countDownLatch("n"))
          .isInstanceOf(UnsupportedOperationException.class)
          .hasMessageContaining("redis://");
    }
  }

  @Test
  void plainLock_usesThePrefixedNameAsItsKey() {
    String uri = "redis-plain://127.0.0.1:" + nodes.get(0).port() + "?prefix=app:";
    try (LockClient client = LockClient.connect(uri)) {
      DistributedLock lock = client.lock("x");
      lock.lock();
      lock.lock();
      assertThat(nodes.value(0, "app:x")).startsWith("hf:");
      lock.unlock();
      lock.unlock();
      assertThat(nodes.value(0, "app:x")).isNull();
    }
  }
}
