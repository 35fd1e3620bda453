package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.ManualPage;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the ACLs in the manual are sufficient and not too permissive. */
class RedisAclTest {

  private static final String PAGE = "docs/stores/redis.md";

  private static final String SENTINEL_CHANNEL = "&+switch-master";

  /** Returns the words of the first code block on the page whose first line matches. */
  private static List<String> documentedAcl(Predicate<String> firstLine) {
    List<String> lines =
        Repository.page(PAGE).blocks().stream()
            .map(block -> block.lines().stream().map(CodeBlock.Line::text).toList())
            .filter(text -> firstLine.test(text.get(0).strip()))
            .findFirst()
            .orElseThrow();
    return Stream.of(String.join(" ", lines).strip().split(" +", -1)).toList();
  }

  private static List<String> documentedAcl() {
    return documentedAcl(
        line -> line.startsWith("ACL SETUSER holdfast ") && !line.contains(SENTINEL_CHANNEL));
  }

  private static List<String> documentedSentinelAcl() {
    return documentedAcl(line -> line.startsWith("ACL SETUSER") && line.contains(SENTINEL_CHANNEL));
  }

  /**
   * The documented ACL plus the Cluster permissions. For Redis 6.2, the last four of those are
   * omitted, because it does not support them.
   */
  private static List<String> documentedClusterAcl(RedisVersion version) {
    List<String> clusterPermissions = documentedAcl(line -> line.startsWith("+cluster|slots"));
    int unsupportedCount = version == RedisVersion.EMBEDDED_6_2 ? 4 : 0;
    return Stream.concat(
            documentedAcl().stream(),
            clusterPermissions.stream().limit(clusterPermissions.size() - unsupportedCount))
        .toList();
  }

  private static void grant(RedisServer server, List<String> command) {
    try (RawRedis raw = server.raw()) {
      raw.command(command.toArray(String[]::new));
    }
  }

  private static String uri(RedisServer server) {
    return uri(server, "holdfast");
  }

  private static String uri(RedisServer server, String user) {
    return "redis://" + user + ":SECRET@" + server.host() + ":" + server.port();
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void documentedAcl_allowsAllOperations(RedisVersion version) throws Exception {
    try (RedisServer server = RedisServer.start(version.assumeAvailable())) {
      grant(server, documentedAcl());
      try (LockClient firstClient = LockClient.connect(uri(server));
          LockClient secondClient = LockClient.connect(uri(server) + "?protocol=resp2")) {
        exercise(firstClient.lock("a"), secondClient.lock("a"));
        exercise(firstClient.fairLock("b"), secondClient.fairLock("b"));
        exercise(firstClient.countDownLatch("c"), secondClient.countDownLatch("c"));
        exercise(
            firstClient.readWriteLock("d").readLock(), secondClient.readWriteLock("d").writeLock());
        exercise(firstClient.semaphore("e"), secondClient.semaphore("e"));
        exerciseMultiLocks(firstClient, secondClient);
        exerciseMinimumHolds(firstClient, secondClient);
        revokeInEveryMode(firstClient, secondClient);
      }
      // A denied command in the background, or one with a fallback, fails no call.
      try (RawRedis raw = server.raw()) {
        assertThat((List<?>) raw.command("ACL", "LOG")).isEmpty();
      }
      // A raise succeeds although it may not scan for cached locks.
      try (LockClient operator = LockClient.connect(uri(server));
          LockClient client = LockClient.connect(uri(server))) {
        raiseTokens(operator, client);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void readOnlyAcl_allowsOnlyInspection(RedisVersion version) throws Exception {
    try (RedisServer server = RedisServer.start(version.assumeAvailable())) {
      grant(server, documentedAcl());
      grant(server, documentedAcl(line -> line.startsWith("ACL SETUSER holdfast-inspect ")));
      try (LockClient client = LockClient.connect(uri(server));
          LockClient readOnly = LockClient.connect(uri(server, "holdfast-inspect"));
          Lease lease = client.lock("a").acquire();
          Lease reader = client.readWriteLock("b").readLock().acquire()) {
        assertThat(client.countDownLatch("a").trySetCount(2)).isTrue();
        assertThat(readOnly.list("*")).hasSize(3);
        assertThat(readOnly.inspect("a")).hasSize(2);
        assertThat(readOnly.inspect("b")).hasSize(1);
        assertThat(readOnly.highestToken()).isGreaterThan(lease.fencingToken());
        assertThatThrownBy(() -> readOnly.raiseTokens(2 * lease.fencingToken()))
            .isInstanceOf(StoreRefusedException.class);
        assertThatThrownBy(() -> readOnly.lock("b").tryLock())
            .isInstanceOf(StoreRefusedException.class);
        assertThatThrownBy(
                () -> readOnly.revoke("a", lease.fencingToken(), RevokeMode.LEASE, Duration.ZERO))
            .isInstanceOf(StoreRefusedException.class);
        assertThat(reader.isHeld()).isTrue();
      }
    }
  }

  @Tag("slow")
  @Test
  void reportOfLongWaits_needsOnlyTheDocumentedAcls_andItsDenialHarmsNoLock() throws Exception {
    try (RedisServer server = RedisServer.start();
        RawRedis raw = server.raw()) {
      grant(server, documentedAcl());
      grant(server, documentedAcl(line -> line.startsWith("ACL SETUSER holdfast-inspect ")));
      raw.command("ACL", "SETUSER", "holdfast", "resetkeys", "~{hf:0}:[^a]*");
      try (LockClient client = LockClient.connect(uri(server));
          LockClient readOnly = LockClient.connect(uri(server, "holdfast-inspect"))) {
        Lease lease = client.lock("a").acquire();
        var _ = client.lock("a").acquireAsync();
        await()
            .atMost(Duration.ofSeconds(30))
            .until(() -> !((List<?>) raw.command("ACL", "LOG")).isEmpty());
        assertThat(client.inspect("a").get(0).queue()).isEmpty();
        client.lock("b").acquire().close();

        grant(server, documentedAcl());
        await()
            .atMost(Duration.ofSeconds(30))
            .until(() -> readOnly.inspect("a").get(0).queue().size() == 1);
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }

  private static void revokeInEveryMode(LockClient client, LockClient operator) throws Exception {
    for (RevokeMode mode : RevokeMode.values()) {
      Lease lease = client.lock("c").acquire();
      assertThat(operator.revoke("c", lease.fencingToken(), mode, Duration.ofSeconds(10)))
          .isEqualTo(RevokeOutcome.RELEASED);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void documentedAcl_sufficesInACluster(RedisVersion version) throws Exception {
    try (RedisCluster cluster =
        RedisCluster.builder()
            .servers(server -> server.version(version.assumeAvailable()))
            .replicas(0)
            .start()) {
      cluster.servers().forEach(server -> grant(server, documentedClusterAcl(version)));
      String uri = cluster.uri().replace("://", "://holdfast:SECRET@");
      try (LockClient firstClient = LockClient.connect(uri);
          LockClient secondClient = LockClient.connect(uri)) {
        for (String name : List.of("a", "b", "c", "d")) {
          exercise(firstClient.lock(name), secondClient.lock(name));
        }
        // These span several shards.
        exerciseMultiLocks(firstClient, secondClient);
        raiseTokens(firstClient, secondClient);
      }
    }
  }

  @Tag("slow")
  @Test
  void documentedAcl_sufficesWithSentinels() throws Exception {
    RedisVersion.DISTRIBUTION.assumeAvailable();
    try (RedisSentinel group = RedisSentinel.builder().start()) {
      group.servers().forEach(server -> grant(server, documentedAcl()));
      group.sentinels().forEach(sentinel -> grant(sentinel, documentedSentinelAcl()));
      String uri =
          group.uri().replace("://", "://holdfast:SECRET@")
              + "?sentinelUser=holdfast&sentinelPassword=SECRET";
      try (LockClient firstClient = LockClient.connect(uri);
          LockClient secondClient = LockClient.connect(uri)) {
        exercise(firstClient.lock("a"), secondClient.lock("a"));
        Lease held = firstClient.lock("b").acquire();
        try (RawRedis raw = group.primary().raw()) {
          raw.command("PING");
          raw.command("WAIT", "2", "10000");
        }
        RedisServer formerPrimary = group.primary();
        group.failOver();
        awaitClientsDisconnected(formerPrimary);
        // After a failover, the client first re-checks its session on the new primary. This call
        // waits for that; a call with a short timeout could fail.
        secondClient.lock("a").acquire().close();
        assertThat(secondClient.lock("b").isLocked()).isTrue();
        exercise(firstClient.lock("c"), secondClient.lock("c"));
        held.close();
      }
    }
  }

  /**
   * Waits until the clients have left the former primary, because a lock acquired there would be
   * lost.
   */
  private static void awaitClientsDisconnected(RedisServer formerPrimary) {
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> {
          try (RawRedis raw = formerPrimary.raw()) {
            assertThat(String.valueOf(raw.command("CLIENT", "LIST")))
                .doesNotContain("user=holdfast");
          }
        });
  }

  /** Grants, queues, cancels, hands off, sets a lease time, inspects and releases. */
  private static void exercise(DistributedLock first, DistributedLock second) throws Exception {
    Lease lease = first.acquire();
    assertThat(second.tryAcquire(Duration.ofMillis(50))).isEmpty();
    CompletableFuture<Lease> next = second.leaseTime(Duration.ofMinutes(1)).acquireAsync();
    assertThat(first.inspect().holders()).hasSize(1);
    lease.close();
    next.get(10, TimeUnit.SECONDS).close();
    assertThat(first.isLocked()).isFalse();
  }

  /**
   * Sets the latch's count, times out waiting and counts down to zero, twice. Then deletes the
   * latch.
   */
  private static void exercise(DistributedCountDownLatch first, DistributedCountDownLatch second)
      throws Exception {
    for (int round = 1; round <= 2; round++) {
      assertThat(first.trySetCount(2)).isTrue();
      assertThat(second.await(Duration.ofMillis(50))).isFalse();
      CompletableFuture<Void> awaited = second.awaitAsync();
      first.countDown();
      assertThat(second.getCount()).isEqualTo(1);
      second.countDown();
      awaited.get(10, TimeUnit.SECONDS);
    }
    assertThat(first.trySetCount(1)).isTrue();
    assertThat(first.delete()).isTrue();
  }

  /** Sets the permits, times out, and grants a waiter after a partial release and a new permit. */
  private static void exercise(DistributedSemaphore first, DistributedSemaphore second)
      throws Exception {
    assertThat(first.trySetPermits(3)).isTrue();
    try (Permits held = first.acquire(3)) {
      assertThat(second.tryAcquire(1, Duration.ofMillis(50))).isEmpty();
      CompletableFuture<Permits> next = second.leaseTime(Duration.ofMinutes(1)).acquireAsync(2);
      await().until(() -> first.inspect().queue().size() == 1);
      held.release(1);
      assertThat(first.addPermits(1)).isEqualTo(4);
      next.get(10, TimeUnit.SECONDS).close();
    }
    second.drainPermits().orElseThrow().close();
    assertThat(second.availablePermits()).isEqualTo(4);
    assertThat(first.delete()).isTrue();
  }

  /** Acquires free members together, then times out and waits for one that is held. */
  private static void exerciseMultiLocks(LockClient first, LockClient second) throws Exception {
    DistributedLock overlapping = second.multiLock(second.lock("m1"), second.lock("m2"));
    Lease held = first.multiLock(first.lock("m2"), first.lock("m3")).acquire();
    assertThat(overlapping.tryAcquire(Duration.ofMillis(50))).isEmpty();
    CompletableFuture<Lease> next = overlapping.acquireAsync();
    await().until(() -> first.lock("m2").inspect().queue().size() == 1);
    held.close();
    next.get(10, TimeUnit.SECONDS).close();
    assertThat(first.lock("m2").isLocked()).isFalse();
  }

  /** Waits for the end of one minimum hold. Sets another after its grant, and revokes it. */
  private static void exerciseMinimumHolds(LockClient first, LockClient second) throws Exception {
    first.lock("h").atLeast(Duration.ofMillis(200)).acquire().close();
    Lease lease = second.lock("h").acquire(Duration.ofSeconds(10));
    assertThat(lease.holdAtLeast(Duration.ofHours(1))).isTrue();
    lease.close();
    assertThat(first.lock("h").tryLock()).isFalse();
    assertThat(first.revoke("h", lease.fencingToken(), RevokeMode.LEASE, Duration.ofSeconds(10)))
        .isEqualTo(RevokeOutcome.RELEASED);
    assertThat(first.lock("h").isLocked()).isFalse();
  }

  private static void raiseTokens(LockClient operator, LockClient client) throws Exception {
    long floor = operator.highestToken() + Token.of(TimeUnit.DAYS.toMicros(1), 0);
    operator.raiseTokens(floor);
    try (Lease lease = client.lock("raised").acquire()) {
      assertThat(lease.fencingToken()).isGreaterThan(floor);
    }
  }

  @Test
  void productionSetup_grantsTheSamePermissions() {
    ManualPage production = ManualPage.read("docs/production.md");

    assertSameRules(production.find("(?s)LOCKING=\"(.*?)\""), documentedAcl());
    assertSameRules(
        production.find("(?s)user holdfast on \\S+SENTINEL\\S+ (.*?)\nEOF"),
        documentedSentinelAcl());
  }

  private static void assertSameRules(String shellText, List<String> command) {
    assertThat("ACL SETUSER holdfast on >SECRET " + shellText.replace("\\\n", ""))
        .isEqualTo(String.join(" ", command));
  }

  @Test
  void keysWithAnotherPrefix_areDenied() {
    try (RedisServer server = RedisServer.start()) {
      grant(server, documentedAcl());
      assertThatThrownBy(() -> LockClient.connect(uri(server) + "?prefix=other").close())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("NOPERM");
    }
  }

  @ParameterizedTest
  @EnumSource(RedisVersion.class)
  void missingPermission_errorMessageNamesTheDocsPage(RedisVersion version)
      throws InterruptedException {
    List<String> withoutZadd =
        documentedAcl().stream().filter(permission -> !permission.equals("+zadd")).toList();
    try (RedisServer server = RedisServer.start(version.assumeAvailable())) {
      grant(server, withoutZadd);
      try (LockClient client = LockClient.connect(uri(server));
          LockClient other = LockClient.connect(uri(server))) {
        Lease held = client.lock("a").acquire();
        assertThatThrownBy(() -> other.lock("a").acquire(Duration.ofSeconds(1)))
            .isInstanceOf(StoreRefusedException.class)
            .hasMessageContaining("request-lock-5.lua")
            .hasMessageContaining("permissions listed in docs/stores/redis.md");
        held.close();
      }
    }
  }
}
