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
import org.junit.jupiter.params.provider.MethodSource;

/**
 * With {@code minReplicas}, a grant counts only once it is replicated, and is otherwise released.
 */
@ParameterizedClass
@MethodSource(RedisVersion.BY_DEPTH)
@Tag("slow")
class ReplicasTest {

  /**
   * A replica timeout longer than the test's own timeout, so that a call that waits for it fails
   * the test.
   */
  private static final String LONGER_THAN_THE_TEST = "4m";

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Parameter RedisVersion version;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<AutoCloseable> resources = new ArrayList<>();
  private RedisServer primary;
  private RedisServer replica;

  @BeforeEach
  void start() {
    primary =
        register(
            RedisServer.builder()
                .version(version.assumeAvailable())
                .config("repl-diskless-sync-delay 0")
                .start());
    replica = register(RedisServer.builder().version(version).replicaOf(primary).start());
    primary.awaitReplicas(1);
  }

  @AfterEach
  void stop() throws Exception {
    threads.shutdownNow();
    if (replica.isAlive()) {
      replica.resume();
    }
    for (int i = resources.size() - 1; i >= 0; i--) {
      resources.get(i).close();
    }
  }

  private <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }

  private LockClient minReplicasClient(String timeout) {
    return client("?minReplicas=1&minReplicasTimeout=" + timeout);
  }

  private LockClient client(String options) {
    return register(LockClient.connect(primary.uri() + options));
  }

  private List<String> lockKeys() {
    try (RawRedis raw = primary.raw()) {
      return ((List<?>) raw.command("KEYS", "*"))
          .stream().map(String::valueOf).filter(key -> !key.matches(".*}:[sivrg]")).toList();
    }
  }

  private long commandCount(String command) {
    try (RawRedis raw = primary.raw()) {
      return raw.commandStats().getOrDefault(command, 0L);
    }
  }

  private static Duration elapsedSince(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** Returns the lease's current expiry time plus one second of slack. */
  private static long deadlineNanos(Lease lease) {
    Duration left = lease.remaining();
    return System.nanoTime() + left.plusSeconds(1).toNanos();
  }

  /**
   * Whether a lease is valid beyond {@code nanos}. A pause of this thread cannot cause a false
   * positive.
   */
  private static boolean isValidBeyond(Lease lease, long nanos) {
    long nowNanos = System.nanoTime();
    Duration left = lease.remaining();
    return !left.isZero() && nowNanos + left.toNanos() - nanos > 0;
  }

  private void assertFreeForOthers(String name) {
    assertThat(lockKeys()).isEmpty();
    assertThat(client("").lock(name).tryLock()).isTrue();
  }

  private static void assertRefused(Future<?> pending, String reason) {
    assertThatThrownBy(() -> pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void noReplicaConnected_isRefusedImmediately_andLeavesNoKeys() throws Exception {
    replica.kill();
    primary.awaitReplicas(0);
    LockClient client = minReplicasClient(LONGER_THAN_THE_TEST);
    assertThatThrownBy(() -> client.lock("k").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageStartingWith("Lock 'k': Redis at " + primary.host() + ":" + primary.port())
        .hasMessageContaining("minReplicas=1, and 0 of its replicas are connected");
    assertThatThrownBy(() -> client.lock("k").acquire(TIMEOUT))
        .isInstanceOf(StoreRefusedException.class);
    assertFreeForOthers("k");
  }

  @Test
  void lostReplica_isRefusedImmediately_untilAReplicaConnects() throws Exception {
    LockClient client = minReplicasClient(LONGER_THAN_THE_TEST);
    client.lock("k").acquire().close();
    replica.kill();
    primary.awaitReplicas(0);
    assertThatThrownBy(() -> client.lock("k").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("0 of its replicas are connected");
    register(RedisServer.builder().version(version).replicaOf(primary).start());
    primary.awaitReplicas(1);
    assertThat(client.lock("k").tryLock()).isTrue();
  }

  @Test
  void frozenReplica_isRefusedAfterTheTimeout_andLeavesNoKeys() throws Exception {
    LockClient client = minReplicasClient("2s");
    client.lock("k").acquire().close();
    replica.pause();
    long start = System.nanoTime();
    assertThatThrownBy(() -> client.lock("k").acquire(TIMEOUT))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("0 of its replicas had the grant within 2s, of 1 connected");
    assertThat(elapsedSince(start)).isGreaterThan(Duration.ofMillis(1_950));
    assertFreeForOthers("k");
    replica.resume();
    assertThat(client.lock("other").tryLock()).isTrue();
  }

  /**
   * In production, one request is sent twice concurrently when its grant message coincides with the
   * waiter's periodic poll.
   */
  @Test
  void grantReleasedForLackOfReplicas_isNotConfirmedByAConcurrentCall() throws Exception {
    Peer peer = register(Peer.connect(primary.uri() + "?minReplicas=1&minReplicasTimeout=3s", "a"));
    Peer.get(peer.session().renew());
    replica.pause();
    var first = peer.session().request(Peer.waitingRequest("r1", "k")).toCompletableFuture();
    // The second call starts later, so that it has time left when the first has timed out.
    var second =
        CompletableFuture.supplyAsync(
                () -> Peer.waitingRequest("r1", "k"),
                CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, threads))
            .thenCompose(peer.session()::request);
    assertRefused(first, "minReplicas=1");

    replica.resume();

    assertRefused(second, "minReplicas=1");
    assertFreeForOthers("k");
  }

  @Test
  void concurrentAcquires_shareWaitCommands() throws Exception {
    LockClient client = minReplicasClient("10s");
    client.lock("first").acquire().close();
    long before = commandCount("wait");
    List<Future<?>> rounds = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      String name = "k" + i;
      rounds.add(
          threads.submit(() -> {
            for (int round = 0; round < 20; round++) {
              client.lock(name).acquire().close();
            }
            return null;
          }));
    }
    for (Future<?> round : rounds) {
      round.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
    assertThat(commandCount("wait") - before).isLessThan(64 * 20 / 4);
  }

  @Test
  void slowReplica_doesNotBlockOtherCalls() throws Exception {
    LockClient client = minReplicasClient(LONGER_THAN_THE_TEST);
    Lease held = client.lock("held").acquire();
    replica.pause();
    CompletableFuture<Lease> pending = client.lock("k").acquireAsync(TIMEOUT).toCompletableFuture();
    await().atMost(TIMEOUT).until(() -> lockKeys().toString().contains(":l:k"));
    assertThat(client.lock("k").inspect().holders()).hasSize(1);
    held.close();
    assertThat(pending).isNotDone();
    replica.resume();
    await().atMost(TIMEOUT).until(pending::isDone);
    assertThat(pending.join().isHeld()).isTrue();
  }

  @Test
  void grantFromTheQueue_isDeliveredOnlyWhenConfirmed() throws Exception {
    LockClient client = minReplicasClient("5s");
    for (String protocol : List.of("auto", "resp2")) {
      LockClient waiting = client("?minReplicas=1&minReplicasTimeout=5s&protocol=" + protocol);
      Lease held = client.lock("k").acquire();
      CompletableFuture<Lease> pending =
          waiting.lock("k").acquireAsync(TIMEOUT).toCompletableFuture();
      await().atMost(TIMEOUT).until(() -> client.lock("k").inspect().queue().size() == 1);
      replica.pause();
      held.close();
      await().atMost(TIMEOUT).until(() -> client.lock("k").inspect().queue().isEmpty());
      assertThat(pending).isNotDone();
      replica.resume();
      Lease granted = pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      assertThat(granted.fencingToken()).isGreaterThan(held.fencingToken());
      granted.close();
    }
  }

  @Test
  void grantFromTheQueue_isRefusedIfUnconfirmed() throws Exception {
    Lease held = client("").lock("k").acquire();
    LockClient client = minReplicasClient("2s");
    CompletableFuture<Lease> pending = client.lock("k").acquireAsync(TIMEOUT).toCompletableFuture();
    await().atMost(TIMEOUT).until(() -> client.lock("k").inspect().queue().size() == 1);
    replica.pause();
    held.close();
    assertRefused(pending, "0 of its replicas had the grant within 2s");
    assertFreeForOthers("k");
  }

  @Test
  void unconfirmedRenewals_doNotExtendTheLease() throws Exception {
    LockClient client = minReplicasClient("2s&ttl=6s");
    Lease lease = client.lock("k").acquire();
    replica.pause();
    long deadline = deadlineNanos(lease);
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          assertThat(isValidBeyond(lease, deadline)).isFalse();
          return !lease.isHeld();
        });
  }

  @Test
  void unconfirmedReattach_doesNotExtendTheLease() throws Exception {
    LockClient client = minReplicasClient("2s&ttl=6s");
    Lease lease = client.lock("k").acquire();
    replica.pause();
    long deadline = deadlineNanos(lease);
    try (RawRedis raw = primary.raw()) {
      while (lease.isHeld()) {
        assertThat(isValidBeyond(lease, deadline)).isFalse();
        raw.command("CLIENT", "KILL", "TYPE", "normal");
        raw.command("CLIENT", "KILL", "TYPE", "pubsub");
        await().pollDelay(Duration.ofMillis(200)).until(() -> true);
      }
    }
  }

  @Test
  void shortReplicaFreeze_keepsTheLease() throws Exception {
    LockClient client = minReplicasClient("2s&ttl=15s");
    Lease lease = client.lock("k").acquire();
    replica.pause();
    long deadline = deadlineNanos(lease);
    long waitsBefore = commandCount("wait");
    await().atMost(TIMEOUT).until(() -> commandCount("wait") > waitsBefore + 1);
    replica.resume();
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          assertThat(lease.isHeld()).isTrue();
          return isValidBeyond(lease, deadline);
        });
  }

  @Test
  void userWithoutWaitPermission_isRefusedWithAdvice() throws Exception {
    try (RawRedis raw = primary.raw()) {
      raw.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "&*", "+@all", "-wait");
    }
    LockClient client =
        register(
            LockClient.connect(
                "redis://app:secret@%s:%d?minReplicas=1"
                    .formatted(primary.host(), primary.port())));
    assertThatThrownBy(() -> client.lock("k").tryLock())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("grant the user the permissions");
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(lockKeys()).isEmpty());
  }

  @Test
  void eachWaitCommand_isPrecededByAWrite() throws Exception {
    LockClient client = minReplicasClient("5s");
    client.lock("k").acquire().close();
    try (RawRedis raw = primary.raw()) {
      Map<String, Long> stats = raw.commandStats();
      assertThat(stats.get("wait")).isPositive();
      assertThat(stats.get("hdel")).isGreaterThanOrEqualTo(2 * stats.get("wait"));
    }
  }

  @Test
  void minimumHold_requiresReplicaConfirmation() throws Exception {
    Lease lease = minReplicasClient("2s").lock("job").atLeast(TIMEOUT).acquire(TIMEOUT);
    replica.kill();
    assertThatThrownBy(() -> lease.holdAtLeast(TIMEOUT)).isInstanceOf(StoreRefusedException.class);
    assertThat(lease.holdAtLeast(Duration.ZERO)).isTrue();
  }
}
