package dev.holdfast.redis;

import static dev.holdfast.redis.RestartFixture.callOf;
import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisServerOptions;
import dev.holdfast.testing.server.RedisVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Holders keep their locks when a single server restarts and loses data. */
@Tag("slow")
@ParameterizedClass
@MethodSource(RedisVersion.BY_DEPTH)
class RestartTest {

  /** Shortens the pause from 33 s. */
  private static final String SHORT = "?ttl=6s&longestTtl=6s";

  @Parameter RedisVersion version;
  @AutoClose RestartFixture redis;

  private RedisServerOptions.Builder server() {
    return RedisServer.builder().version(version.assumeAvailable());
  }

  private List<Lease> startAndHold(String options) throws InterruptedException {
    redis = new RestartFixture(server().start(), options);
    return redis.hold("n", 40);
  }

  @Test
  void emptyRestart_holderKeepsItsLocksAndTokens_andANewClientWaits() throws Exception {
    List<Lease> leases = startAndHold(SHORT);
    assertThat(redis.isPaused()).isFalse();
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast")) {
      redis.restartEmpty();
      LockClient rival = redis.rival();

      try (Lease free = rival.lock("free").leaseTime(ofSeconds(3)).acquire(WAIT_TIMEOUT)) {
        assertThat(free.remaining()).as("the pause used no lease time").isGreaterThan(ofSeconds(2));
        assertThat(free.fencingToken()).isGreaterThan(leases.get(39).fencingToken());
      }
      redis.assertKept(leases, rival);
      await().untilAsserted(() -> assertThat(redis.reclaimed).hasSize(40));
      assertThat(log.messages()).filteredOn(line -> line.contains("was reclaimed")).hasSize(40);
      assertThat(log.messages())
          .anyMatch(line -> line.matches(".*the pause ends in.*longestTtl=0s.*"));
      CompletableFuture<Lease> next = rival.lock("n0").acquireAsync();
      leases.forEach(Lease::close);
      next.get(30, SECONDS).close();
    }
  }

  @Test
  @Tag("full")
  void holderOnASlowLink_keepsEveryLockAfterAFlush_whileARivalWaits() throws Exception {
    redis = new RestartFixture(server().start(), "?ttl=2m");
    List<Lease> leases = redis.hold("n", 5_000);
    LockClient rival = redis.rival();
    redis.proxy.limitBandwidth(350_000);
    redis.command("FLUSHALL");

    TestClients.assertCanLock(rival);

    await().atMost(WAIT_TIMEOUT).until(() -> RestartFixture.isAttached(redis.holder));
    assertThat(leases.stream().filter(Lease::isHeld).count()).isEqualTo(5_000);
    redis.assertKept(leases, rival);
  }

  @Test
  @Tag("full")
  void extendedLease_survivesASecondCrashJustAfterItsReclaim() throws Exception {
    redis = new RestartFixture(server().start(), "?ttl=15s&longestTtl=15s");
    DistributedLock lock = redis.holder.lock("n");
    assertThat(lock.tryLock(30, 20, SECONDS)).isTrue();
    assertThat(lock.tryLock(30, 600, SECONDS)).isTrue();
    Lease lease = lock.currentLease().orElseThrow();
    var _ = redis.proxy.hold(callOf("extend-lock"));
    redis.server.restartWithoutData();
    await().atMost(WAIT_TIMEOUT).until(() -> !redis.reclaimed.isEmpty());

    redis.disconnect();
    redis.server.restartWithoutData();
    // Longer than the command timeout.
    await().during(ofSeconds(3)).until(lease::isHeld);
    redis.reconnect();

    redis.assertKept(List.of(lease), redis.rival());
  }

  @Test
  @Tag("full")
  void everyKindOfLease_isReclaimed() throws Exception {
    redis = new RestartFixture(server().start(), SHORT);
    LockClient holder = redis.holder;
    DistributedLock cached = holder.lock("cached").cached(ofMinutes(1));
    cached.acquire().close();
    DistributedLock extended = holder.lock("extended");
    assertThat(extended.tryLock(30, 20, SECONDS)).isTrue();
    assertThat(extended.tryLock(30, 600, SECONDS)).isTrue();
    var downgraded = holder.readWriteLock("downgraded");
    assertThat(downgraded.writeLock().tryLock()).isTrue();
    assertThat(downgraded.readLock().tryLock()).isTrue();
    downgraded.writeLock().unlock();
    Lease multi = holder.multiLock(holder.lock("a"), holder.lock("b")).acquire();
    Lease minimum = holder.lock("minimum").atLeast(ofMinutes(5)).acquire();
    List<Lease> leases =
        new ArrayList<>(
            List.of(
                cached.acquire(),
                extended.currentLease().orElseThrow(),
                holder.fairLock("fair").note("nightly").acquire(),
                holder.readWriteLock("read").readLock().acquire()));
    leases.addAll(multi.members());

    redis.restartEmpty();

    LockClient rival = redis.rival();
    TestClients.assertCanLock(rival);
    for (Lease lease : leases) {
      assertThat(rival.lock(lease.name()).tryAcquire(ZERO)).as(lease.name()).isEmpty();
      assertThat(lease.isHeld()).isTrue();
    }
    assertThat(rival.lock("downgraded").tryLock()).isFalse();
    rival.readWriteLock("downgraded").readLock().acquire(ZERO).close();
    assertThat(rival.lock("fair").inspect().holders().get(0).party().note()).isEqualTo("nightly");
    long bound =
        Long.parseLong(redis.command("GET", "{hf:0}:l:extended").toString().substring(2, 15));
    assertThat(bound - System.currentTimeMillis()).isBetween(550_000L, 601_000L);
    minimum.close();
    assertThat(rival.lock("minimum").tryLock()).isFalse();
  }

  @Test
  @Tag("full")
  void raisedTokens_underTheDocumentedAcl_surviveTwoRestarts() throws Exception {
    RedisServer server = server().user("holdfast", RefusalTest.minimalAcl()).start();
    redis = new RestartFixture(server, "holdfast:s3cret@", SHORT);
    redis.holder.raiseTokens(redis.holder.highestToken() + (1L << 45));
    List<Lease> leases = redis.hold("n", 40);

    redis.restartEmpty();
    redis.restartEmpty();

    LockClient rival = redis.rival();
    redis.assertKept(leases, rival);
    assertThat(rival.lock("free").acquire(ZERO).fencingToken())
        .isGreaterThan(leases.get(39).fencingToken());
  }

  @Test
  @Tag("full")
  void minimalAcl_andAShortTimeout_failNoAcquisition() throws Exception {
    String acl = RefusalTest.minimalAcl();
    redis =
        new RestartFixture(
            server().user("holdfast", acl).start(), "holdfast:s3cret@", SHORT + "&timeout=500ms");
    List<Lease> leases = redis.hold("n", 1);

    redis.restartEmpty();

    LockClient holder = redis.holder;
    CompletableFuture<Lease> free = holder.lock("free").acquireAsync(WAIT_TIMEOUT);
    holder.multiLock(holder.lock("a"), holder.lock("b")).acquire(WAIT_TIMEOUT).close();
    free.get(30, SECONDS).close();
    redis.assertKept(leases, redis.rival());
  }

  @Test
  @Tag("full")
  void fullServer_letsHoldersReclaim() throws Exception {
    List<Lease> leases = startAndHold(SHORT);
    redis.disconnect();
    redis.server.restartWithoutData();
    redis.command("CONFIG", "SET", "maxmemory", "1");
    redis.reconnect();
    await().atMost(WAIT_TIMEOUT).until(() -> !redis.isPaused());

    redis.command("CONFIG", "SET", "maxmemory", "0");
    redis.assertKept(leases, redis.rival());
  }

  @Test
  @Tag("full")
  void switchedOff_leasesAreLost_withoutAPause() throws Exception {
    List<Lease> leases = startAndHold("?longestTtl=0s");
    redis.restartEmpty();

    redis.assertLost(leases);
    assertThat(redis.isPaused()).isFalse();
  }

  @Test
  @Tag("full")
  void staleSnapshot_lostGrantsAndPermitsAreReclaimed_andLostReleasesRepeated() throws Exception {
    List<Lease> leases = startAndHold(SHORT);
    DistributedSemaphore semaphore = redis.holder.semaphore("permits");
    semaphore.trySetPermits(3);
    redis.saveSnapshot();
    leases.remove(0).close();
    leases.addAll(redis.hold("late", 20));
    Permits permits = semaphore.acquire(2);

    redis.disconnect();
    redis.server.kill();
    redis.server.restartWithData();
    redis.reconnect();

    LockClient rival = redis.rival();
    redis.assertKept(leases, rival);
    assertThat(redis.reclaimed).hasSize(21);
    assertThat(permits.isHeld()).isTrue();
    assertThat(rival.semaphore("permits").availablePermits()).isEqualTo(1);
    rival.lock("n0").acquire(ZERO).close();

    // The same snapshot again, which lacks the recovery as well.
    redis.disconnect();
    redis.server.kill();
    redis.server.restartWithData();
    redis.reconnect();
    redis.assertKept(leases, rival);
  }

  @Test
  @Tag("full")
  void switchToAServerThatRanBesideTheOldOne_keepsAllLeases() throws Exception {
    try (RedisServer other = server().start();
        RawRedis raw = other.raw()) {
      List<Lease> leases = startAndHold("?ttl=10s&longestTtl=10s");
      await().until(() -> Long.parseLong(raw.info("server").get("uptime_in_seconds")) >= 4);
      redis.disconnect();
      redis.server.kill();
      redis.proxy.redirect(other.port());
      redis.reconnect();

      redis.assertKept(leases, redis.connect(other.uri(), "rival"));
    }
  }

  @Test
  @Tag("full")
  void forcedReleaseThatTheHolderMissed_isCorrectedByItsSuccessor() throws Exception {
    Lease first = startAndHold(SHORT).get(0);
    try (TcpProxy rivalProxy = TcpProxy.to(redis.server.host(), redis.server.port())) {
      LockClient rival = redis.connect("redis://127.0.0.1:" + rivalProxy.port() + SHORT, "rival");
      redis.disconnect();
      assertThat(rival.lock("n0").forceUnlock()).isTrue();
      Lease second = rival.lock("n0").acquire(WAIT_TIMEOUT);
      rivalProxy.refuse();
      rivalProxy.cut();
      redis.server.restartWithoutData();
      redis.reconnect();
      rivalProxy.restore();

      await().until(() -> !first.isHeld());
      assertThat(first.lossReason()).contains(LossReason.REVOKED_BY_FORCE);
      redis.assertKept(List.of(second), redis.rival());
    }
  }

  @Test
  @Tag("full")
  void releaseDuringTheOutage_succeeds_andLatchesWorkDuringThePause() throws Exception {
    Lease lease = startAndHold(SHORT + "&timeout=10s").get(0);
    redis.disconnect();
    redis.server.restartWithoutData();
    // A release waits for only 3 s, which must not include the start of the server.
    CompletableFuture<Void> released = lease.closeAsync();
    redis.reconnect();

    released.get(30, SECONDS);
    var latch = redis.holder.countDownLatch("latch");
    assertThat(latch.trySetCount(1)).isTrue();
    latch.countDown();
    assertThat(latch.await(ZERO)).isTrue();
    assertThat(redis.isPaused()).isTrue();
  }

  @Test
  @Tag("full")
  @Timeout(300)
  void fiveRestartsUnderContention_causeNoOverlap_andTokensRise() throws Exception {
    redis = new RestartFixture(server().start(), SHORT);
    AtomicBoolean stop = new AtomicBoolean();
    AtomicInteger working = new AtomicInteger();
    AtomicInteger overlaps = new AtomicInteger();
    List<Long> tokens = new CopyOnWriteArrayList<>();
    List<ReleaseUnknownException> unknownReleases = new CopyOnWriteArrayList<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Future<?>> workers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      DistributedLock lock = redis.rival().lock("n");
      workers.add(
          threads.submit(() -> {
            while (!stop.get()) {
              try (Lease lease = lock.acquire(ofMinutes(2))) {
                overlaps.addAndGet(working.getAndIncrement());
                tokens.add(lease.fencingToken());
                // Work that outlasts a restart, and never checks its lease.
                Thread.sleep(500);
                working.decrementAndGet();
              } catch (ReleaseUnknownException e) {
                // After a slow restart, the release can begin before the lease is reclaimed.
                unknownReleases.add(e);
              }
            }
            return null;
          }));
    }
    try {
      for (int restart = 0; restart < 5; restart++) {
        int before = tokens.size();
        await().atMost(WAIT_TIMEOUT).until(() -> tokens.size() > before + 2);
        redis.server.restartWithoutData();
      }
      stop.set(true);
      for (Future<?> worker : workers) {
        worker.get(60, SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(overlaps).hasValue(0);
    assertThat(unknownReleases)
        .as("at most one per restart, and none refused")
        .hasSizeLessThanOrEqualTo(5)
        .noneMatch(e -> e.getCause() instanceof StoreRefusedException);
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }
}
