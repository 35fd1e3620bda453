package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.ProjectFiles;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Faults and administration with {@code layout=redisson}, in which a request acquires first
 * Holdfast's own (native) lock and then the Redis hash that Redisson uses as its lock. Raw commands
 * imitate a Redisson client.
 */
class RedissonLayoutTest {

  private static final Duration WAIT = TestClients.WAIT_TIMEOUT;
  private static final String REDISSON_OWNER = "0f8fad5b-d9cb-469f-a165-70867728950e:7";
  private static final String OPTIONS = "?layout=redisson&timeout=20s&connectTimeout=30s";

  @AutoClose private final RedisServer server = RedisServer.start();
  @AutoClose private final RawRedis raw = server.raw();
  @AutoClose private final TcpProxy proxy = TcpProxy.to(server.host(), server.port());
  private final String uri = "redis://127.0.0.1:" + proxy.port() + OPTIONS;

  private void lockAsRedisson() {
    raw.command("HSET", "n", REDISSON_OWNER, "1");
    raw.command("PEXPIRE", "n", "600000");
  }

  private void unlockAsRedisson() {
    raw.command("DEL", "n");
    raw.command("PUBLISH", "redisson_lock__channel:{n}", "0");
  }

  private long hashTtlMillis() {
    return (Long) raw.command("PTTL", "n");
  }

  @Test
  void otherPrimitives_andKeysWithData_areRefused() {
    raw.command("SET", "n", "data");
    try (LockClient client = LockClient.connect(uri)) {
      assertThatThrownBy(() -> client.semaphore("s")).hasMessageContaining("layout=redisson");
      assertThatThrownBy(() -> client.readWriteLock("s")).hasMessageContaining("layout=redisson");
      assertThatThrownBy(() -> client.countDownLatch("s")).hasMessageContaining("layout=redisson");
      assertThatThrownBy(() -> client.lock("n").lock())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("not an RLock");
      await().atMost(WAIT).until(() -> client.inspect("n").isEmpty());
    }
    assertThat(raw.command("GET", "n")).isEqualTo("data");
    assertThat(hashTtlMillis()).isEqualTo(-1);
  }

  @Test
  void renewalAfterTheLeaseTime_reportsTheLoss() throws Exception {
    SkippingTime time = new SkippingTime();
    SessionLog log = new SessionLog();
    try (TimerThread timer = new TimerThread("redisson-layout")) {
      StoreContext context = new StoreContext("a", "host", 42, time, timer);
      LockStore store = new RedisStoreProvider().create(StoreAddress.parse(uri), context);
      try {
        StoreSession session = get(store.openSession(0, Duration.ofMinutes(10), log));
        RequestId id = new RequestId("r");
        ResourceId lock = new ResourceId(ResourceKind.LOCK, "n");
        get(session.request(new Request(id, lock, true, false, Optional.empty(), "main", "")));
        get(session.settle(lock, id, Duration.ofMinutes(1)));
        get(session.renew());
        assertThat(log.count(SessionLog.Event.Missing.class)).isZero();
        time.skip(Duration.ofMinutes(1));
        get(session.renew());
        assertThat(log.count(SessionLog.Event.Missing.class)).isOne();
      } finally {
        get(store.close());
      }
    }
  }

  @Test
  @SuppressWarnings("LockNotBeforeTry") // Closing the client releases the lock.
  void extension_afterAFailedWriteOfAShorterExpiry_isRefused() {
    try (LockClient client = LockClient.connect(server.uri() + "?layout=redisson&ttl=10m")) {
      DistributedLock lock = client.lock("n");
      lock.lock(1, TimeUnit.MINUTES);
      lock.lock(2, TimeUnit.MINUTES);
      assertThat(hashTtlMillis()).isGreaterThan(60_000);
      raw.command("ACL", "SETUSER", "default", "-pexpire");
      assertThatThrownBy(() -> lock.lock(3, TimeUnit.MINUTES))
          .isInstanceOf(StoreRefusedException.class);
      raw.command("ACL", "SETUSER", "default", "+pexpire");
      // A late arrival of the failed write could shorten only the longer of these.
      lock.lock(3, TimeUnit.MINUTES);
      assertThatThrownBy(() -> lock.lock(4, TimeUnit.MINUTES))
          .hasMessageContaining("cannot be extended");
      assertThat(lock.getHoldCount()).isEqualTo(3);
    }
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(WAIT.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  void leaseTime_capsTheHashTtl_andStartsAfterRedissonReleases() throws Exception {
    try (LockClient client = LockClient.connect(uri + "&ttl=10m")) {
      DistributedLock lock = client.lock("n").leaseTime(Duration.ofMinutes(1));
      try (Lease lease = lock.acquire(WAIT)) {
        await().atMost(WAIT).until(() -> hashTtlMillis() <= 60_000);
      }
      lockAsRedisson();
      CompletableFuture<Lease> waiting = lock.acquireAsync(WAIT);
      await().atMost(WAIT).until(() -> lock.inspect().queue().size() == 1);
      assertThat((String) raw.command("GET", "{hf:0}:l:n")).startsWith("- 0000000000000");
      unlockAsRedisson();
      try (Lease lease = waiting.get()) {
        await().atMost(WAIT).until(() -> hashTtlMillis() <= 60_000);
        assertThat(hashTtlMillis()).isGreaterThan(lease.remaining().toMillis());
      }
    }
  }

  @Test
  void minimumHold_outlivesTheClient_untilItIsRevoked() throws Exception {
    long token;
    try (LockClient client = LockClient.connect(uri);
        Lease lease = client.lock("n").atLeast(Duration.ofHours(1)).acquire(WAIT)) {
      token = lease.fencingToken();
    }
    try (LockClient operator = LockClient.connect(uri)) {
      assertThat(operator.revoke("n", 1, RevokeMode.HOLDER, WAIT))
          .isEqualTo(RevokeOutcome.NOT_HELD);
      assertThat(hashTtlMillis()).isGreaterThan(3_000_000);
      assertThat(operator.revoke("n", token, RevokeMode.HOLDER, WAIT))
          .isEqualTo(RevokeOutcome.RELEASED);
    }
    assertThat(hashTtlMillis()).isEqualTo(-2);
  }

  @Test
  void nativeGrantLostDuringTheWait_isNotGranted() throws Exception {
    try (Peer peer = Peer.connect(uri, "a");
        Peer other = Peer.connect(server.uri() + Peer.LONG_TIMEOUT, "b")) {
      lockAsRedisson();
      assertThat(peer.request(Peer.waitingRequest("r1", "n")))
          .isInstanceOf(RequestAnswer.Queued.class);
      other.request(Peer.waitingRequest("r2", "n"));
      other.release("r1", "n");
      unlockAsRedisson();
      assertThat(peer.request(Peer.waitingRequest("r1", "n")))
          .isInstanceOf(RequestAnswer.Queued.class);
      await().atMost(WAIT).until(() -> hashTtlMillis() == -2);
    }
  }

  @Test
  void delayedAcquire_doesNotOverwriteTheNextHolder() throws Exception {
    try (Peer peer = Peer.connect(uri, "a")) {
      // Acquire another lock first, so that the server has cached the script before the delayed
      // call.
      peer.request(Peer.tryOnceRequest("r0", "other"));
      HeldRequest delayed = proxy.hold(MessageMatcher.containing("holdfast hf r1"));
      peer.session().request(Peer.waitingRequest("r1", "n"));
      delayed.awaitIntercepted(WAIT);
      proxy.cut();
      peer.requestWithRetry(Peer.waitingRequest("r1", "n"));
      peer.release("r1", "n");
      peer.request(Peer.tryOnceRequest("r2", "n"));
      long reads = raw.commandStats().get("pttl");
      delayed.release();
      await().atMost(WAIT).until(() -> raw.commandStats().get("pttl") > reads);
      assertThat(raw.command("HKEYS", "n")).isEqualTo(List.of("holdfast hf r2"));
    }
  }

  @Test
  @Tag("slow")
  void hashThatCannotBeRenewed_outlivesTheLease_despiteReconnects() throws Exception {
    try (LockClient client = LockClient.connect(uri + "&ttl=4s")) {
      Lease lease = client.lock("n").acquire(WAIT);
      raw.command("ACL", "SETUSER", "default", "-pexpire");
      await()
          .atMost(WAIT)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> {
            proxy.cut();
            return hashTtlMillis() == -2;
          });
      assertThat(lease.isHeld()).isFalse();
    }
  }

  @Test
  void documentedAcl_suffices_andForbiddenKeysAreNotListed() throws Exception {
    String text = ProjectFiles.read("docs/stores/redis.md");
    for (String firstRule : List.of("on", "~lock:*")) {
      int start = text.indexOf("ACL SETUSER holdfast " + firstRule);
      raw.command(text.substring(start, text.indexOf("```", start)).trim().split("\\s+"));
    }
    lockAsRedisson();
    try (LockClient client = LockClient.connect(uri.replace("//", "//holdfast:SECRET@"));
        Lease lease = client.lock("lock:7").acquire(WAIT)) {
      assertThat(client.list("*")).extracting(LockSummary::name).containsExactly("lock:7");
      assertThat(client.diagnose())
          .noneMatch(finding -> finding.status() == StoreFinding.Status.FAILED);
      assertThatThrownBy(() -> client.lock("n").lock()).hasMessageContaining("NOPERM");
      await().atMost(WAIT).until(() -> raw.command("EXISTS", "{hf:0}:l:n").equals(0L));
    }
  }

  @Test
  void forceUnlock_isNoticedWithoutARenewal() throws Exception {
    try (LockClient client = LockClient.connect(uri + "&ttl=1h")) {
      Lease early = client.lock("n").acquire(WAIT);
      unlockAsRedisson();
      await().atMost(WAIT).until(() -> !early.isHeld() && subscribers() == 0);

      raw.command("CONFIG", "RESETSTAT");
      Lease late = client.lock("n").acquire(WAIT);
      await()
          .atMost(WAIT)
          .until(() -> subscribers() == 1 && raw.commandStats().containsKey("hgetall"));
      assertThat(late.isHeld()).isTrue();
      unlockAsRedisson();
      await().atMost(WAIT).until(() -> !late.isHeld() && subscribers() == 0);
    }
  }

  private long subscribers() {
    return (Long) ((List<?>) raw.command("PUBSUB", "NUMSUB", "redisson_lock__channel:{n}")).get(1);
  }
}
