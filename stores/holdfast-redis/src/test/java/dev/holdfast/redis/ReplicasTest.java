package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** What is granted counts only when replicas have it, and leaves nothing behind otherwise. */
@ParameterizedClass
@EnumSource(RedisVersion.class)
@Tag("slow")
class ReplicasTest {

  /** A call that waits this long fails the test by its timeout. */
  private static final String BEYOND_THE_TEST = "4m";

  private static final Duration LONG = Duration.ofSeconds(20);

  @Parameter RedisVersion version;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<AutoCloseable> opened = new ArrayList<>();
  private RedisServer primary;
  private RedisServer replica;

  @BeforeEach
  void start() {
    primary =
        opened(
            RedisServer.builder()
                .version(version.assumeAvailable())
                .config("repl-diskless-sync-delay 0")
                .start());
    replica = opened(RedisServer.builder().version(version).replicaOf(primary).start());
    primary.awaitReplicas(1);
  }

  @AfterEach
  void stop() throws Exception {
    threads.shutdownNow();
    if (replica.isAlive()) {
      replica.resume();
    }
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  private <T extends AutoCloseable> T opened(T resource) {
    opened.add(resource);
    return resource;
  }

  private LockClient confirming(String timeout) {
    return client("?minReplicas=1&minReplicasTimeout=" + timeout);
  }

  private LockClient client(String options) {
    return opened(LockClient.connect(primary.uri() + options));
  }

  private List<String> lockKeys() {
    try (RawRedis raw = primary.raw()) {
      return ((List<?>) raw.command("KEYS", "*"))
          .stream().map(String::valueOf).filter(key -> !key.matches(".*}:[sivr]")).toList();
    }
  }

  private long calls(String command) {
    try (RawRedis raw = primary.raw()) {
      return raw.commandStats().getOrDefault(command, 0L);
    }
  }

  private static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** When a lease ends at the latest unless it is renewed, and a second more. */
  private static long endNanos(Lease lease) {
    Duration left = lease.remaining();
    return System.nanoTime() + left.plusSeconds(1).toNanos();
  }

  /** Whether a lease lasts for longer than until a moment, wherever this thread is paused. */
  private static boolean outlasts(Lease lease, long nanos) {
    long nowNanos = System.nanoTime();
    Duration left = lease.remaining();
    return !left.isZero() && nowNanos + left.toNanos() - nanos > 0;
  }

  private void assertFreeForOthers(String name) {
    assertThat(lockKeys()).isEmpty();
    assertThat(client("").lock(name).tryLock()).isTrue();
  }

  private static void assertRefused(Future<?> asked, String why) {
    assertThatThrownBy(() -> asked.get(LONG.toMillis(), TimeUnit.MILLISECONDS))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(why);
  }

  @Test
  void noneConnected_isRefusedAtOnce_andNothingIsLeft() throws Exception {
    replica.kill();
    primary.awaitReplicas(0);
    LockClient client = confirming(BEYOND_THE_TEST);
    assertThatThrownBy(() -> client.lock("k").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageStartingWith("Lock 'k': Redis at " + primary.host() + ":" + primary.port())
        .hasMessageContaining("minReplicas=1, and 0 of its replicas are connected");
    assertThatThrownBy(() -> client.lock("k").acquire(LONG))
        .isInstanceOf(StoreRefusedException.class);
    assertFreeForOthers("k");
  }

  @Test
  void lostReplica_isRefusedAtOnce_andWhenItIsBackItIsGranted() throws Exception {
    LockClient client = confirming(BEYOND_THE_TEST);
    client.lock("k").acquire().close();
    replica.kill();
    primary.awaitReplicas(0);
    assertThatThrownBy(() -> client.lock("k").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("0 of its replicas are connected");
    opened(RedisServer.builder().version(version).replicaOf(primary).start());
    primary.awaitReplicas(1);
    assertThat(client.lock("k").tryLock()).isTrue();
  }

  @Test
  void frozenReplica_isRefusedInTime_andNothingIsLeft() throws Exception {
    LockClient client = confirming("2s");
    client.lock("k").acquire().close();
    replica.pause();
    long start = System.nanoTime();
    assertThatThrownBy(() -> client.lock("k").acquire(LONG))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("0 of its replicas had the grant within 2s, of 1 connected");
    assertThat(since(start)).isGreaterThan(Duration.ofMillis(1_950));
    assertFreeForOthers("k");
    replica.resume();
    assertThat(client.lock("other").tryLock()).isTrue();
  }

  /** A pushed grant and the waiter's periodic check make two such calls. */
  @Test
  void grantReleasedForLackOfReplicas_isNotConfirmedByAConcurrentCall() throws Exception {
    Peer peer = opened(Peer.connect(primary.uri() + "?minReplicas=1&minReplicasTimeout=3s", "a"));
    Peer.get(peer.session().renew());
    replica.pause();
    var first = peer.session().request(Peer.waiting("r1", "k")).toCompletableFuture();
    // The second call starts later, so that it has time left when the first has timed out.
    var second =
        CompletableFuture.supplyAsync(
                () -> Peer.waiting("r1", "k"),
                CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, threads))
            .thenCompose(peer.session()::request);
    assertRefused(first, "minReplicas=1");

    replica.resume();

    assertRefused(second, "minReplicas=1");
    assertFreeForOthers("k");
  }

  @Test
  void manyAtOnce_shareTheWaits() throws Exception {
    LockClient client = confirming("10s");
    client.lock("first").acquire().close();
    long before = calls("wait");
    List<Future<?>> rounds = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      String name = "k" + i;
      rounds.add(
          threads.submit(
              () -> {
                for (int round = 0; round < 20; round++) {
                  client.lock(name).acquire().close();
                }
                return null;
              }));
    }
    for (Future<?> round : rounds) {
      round.get(LONG.toMillis(), TimeUnit.MILLISECONDS);
    }
    assertThat(calls("wait") - before).isLessThan(64 * 20 / 4);
  }

  @Test
  void slowReplica_holdsUpNothingElse() throws Exception {
    LockClient client = confirming(BEYOND_THE_TEST);
    Lease held = client.lock("held").acquire();
    replica.pause();
    CompletableFuture<Lease> asked = client.lock("k").acquireAsync(LONG).toCompletableFuture();
    await().atMost(LONG).until(() -> lockKeys().toString().contains(":l:k"));
    assertThat(client.lock("k").inspect().holders()).hasSize(1);
    held.close();
    assertThat(asked).isNotDone();
    replica.resume();
    await().atMost(LONG).until(asked::isDone);
    assertThat(asked.join().isHeld()).isTrue();
  }

  @Test
  void grantAfterWaiting_isToldWhenConfirmed() throws Exception {
    LockClient client = confirming("5s");
    for (String protocol : List.of("auto", "resp2")) {
      LockClient waiting = client("?minReplicas=1&minReplicasTimeout=5s&protocol=" + protocol);
      Lease held = client.lock("k").acquire();
      CompletableFuture<Lease> asked = waiting.lock("k").acquireAsync(LONG).toCompletableFuture();
      await().atMost(LONG).until(() -> client.lock("k").inspect().queue().size() == 1);
      replica.pause();
      held.close();
      await().atMost(LONG).until(() -> client.lock("k").inspect().queue().isEmpty());
      assertThat(asked).isNotDone();
      replica.resume();
      Lease got = asked.get(LONG.toMillis(), TimeUnit.MILLISECONDS);
      assertThat(got.fencingToken()).isGreaterThan(held.fencingToken());
      got.close();
    }
  }

  @Test
  void grantAfterWaiting_isRefusedLikeAnyOther() throws Exception {
    Lease held = client("").lock("k").acquire();
    LockClient client = confirming("2s");
    CompletableFuture<Lease> asked = client.lock("k").acquireAsync(LONG).toCompletableFuture();
    await().atMost(LONG).until(() -> client.lock("k").inspect().queue().size() == 1);
    replica.pause();
    held.close();
    assertRefused(asked, "0 of its replicas had the grant within 2s");
    assertFreeForOthers("k");
  }

  @Test
  void unconfirmedRenewals_doNotCount() throws Exception {
    LockClient client = confirming("2s&ttl=6s");
    Lease lease = client.lock("k").acquire();
    replica.pause();
    long end = endNanos(lease);
    await()
        .atMost(LONG)
        .until(
            () -> {
              assertThat(outlasts(lease, end)).isFalse();
              return !lease.isHeld();
            });
  }

  @Test
  void newConnection_doesNotCountUntilConfirmed() throws Exception {
    LockClient client = confirming("2s&ttl=6s");
    Lease lease = client.lock("k").acquire();
    replica.pause();
    long end = endNanos(lease);
    try (RawRedis raw = primary.raw()) {
      while (lease.isHeld()) {
        assertThat(outlasts(lease, end)).isFalse();
        raw.command("CLIENT", "KILL", "TYPE", "normal");
        raw.command("CLIENT", "KILL", "TYPE", "pubsub");
        await().pollDelay(Duration.ofMillis(200)).until(() -> true);
      }
    }
  }

  @Test
  void shortFreeze_losesNothing() throws Exception {
    LockClient client = confirming("2s&ttl=15s");
    Lease lease = client.lock("k").acquire();
    replica.pause();
    long end = endNanos(lease);
    long refusedBefore = calls("wait");
    await().atMost(LONG).until(() -> calls("wait") > refusedBefore + 1);
    replica.resume();
    await()
        .atMost(LONG)
        .until(
            () -> {
              assertThat(lease.isHeld()).isTrue();
              return outlasts(lease, end);
            });
  }

  @Test
  void userWithoutTheRight_isToldSo() throws Exception {
    try (RawRedis raw = primary.raw()) {
      raw.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "&*", "+@all", "-wait");
    }
    LockClient client =
        opened(
            LockClient.connect(
                "redis://app:secret@%s:%d?minReplicas=1"
                    .formatted(primary.host(), primary.port())));
    assertThatThrownBy(() -> client.lock("k").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("grant the user the permissions");
    await().atMost(LONG).untilAsserted(() -> assertThat(lockKeys()).isEmpty());
  }

  @Test
  void somethingIsWrittenBeforeEachWait() throws Exception {
    LockClient client = confirming("5s");
    client.lock("k").acquire().close();
    try (RawRedis raw = primary.raw()) {
      Map<String, Long> stats = raw.commandStats();
      assertThat(stats.get("wait")).isPositive();
      assertThat(stats.get("hdel")).isGreaterThanOrEqualTo(2 * stats.get("wait"));
    }
  }

  @Test
  void minimumHold_countsOnlyWhenReplicasHaveIt() throws Exception {
    Lease lease = confirming("2s").lock("job").atLeast(LONG).acquire(LONG);
    replica.kill();
    assertThatThrownBy(() -> lease.holdAtLeast(LONG)).isInstanceOf(StoreRefusedException.class);
    assertThat(lease.holdAtLeast(Duration.ZERO)).isTrue();
  }
}
