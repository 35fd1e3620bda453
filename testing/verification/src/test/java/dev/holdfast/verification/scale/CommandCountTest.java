package dev.holdfast.verification.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the Redis commands that locking costs, according to the server's statistics. */
@SuppressWarnings("LockNotBeforeTry") // Between lock and unlock only counters are read.
@Tag("slow")
class CommandCountTest {

  /** Long enough that no renewal or poll occurs during a test. */
  private static final Duration TTL = Duration.ofMinutes(10);

  private static RedisServer server;
  private static RawRedis raw;

  @BeforeAll
  static void start() {
    server = RedisServer.start();
    raw = server.raw();
  }

  @AfterAll
  static void stop() {
    raw.close();
    server.close();
  }

  private static LockClient connect(Duration ttl) {
    return LockClient.builder(server.uri()).sessionTtl(ttl).connect();
  }

  /** Counts script calls by clients, excluding the commands that the scripts run. */
  private static long scriptCalls() {
    Map<String, Long> stats = raw.commandStats();
    return stats.getOrDefault("evalsha", 0L) + stats.getOrDefault("eval", 0L);
  }

  @Test
  void uncontended_acquireAndRelease_areTwoCommands() throws InterruptedException {
    try (LockClient client = connect(TTL)) {
      DistributedLock lock = client.lock("cost");
      warmUp(lock);
      raw.resetStats();
      int cycles = 1_000;
      for (int i = 0; i < cycles; i++) {
        lock.lock();
        lock.unlock();
      }
      assertThat(scriptCalls()).isEqualTo(2L * cycles);
      raw.resetStats();
      for (int i = 0; i < cycles; i++) {
        lock.acquire(Duration.ofSeconds(1)).close();
      }
      assertThat(scriptCalls()).isEqualTo(2L * cycles);
    }
  }

  @Test
  void freeLocksInOneShard_areAcquiredInOneCommand() throws InterruptedException {
    try (LockClient client = connect(TTL)) {
      List<DistributedLock> members = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        members.add(client.lock("together-" + i));
      }
      DistributedLock multiLock = client.multiLock(members);
      warmUp(multiLock);
      for (int i = 0; i < 100; i++) {
        raw.resetStats();
        assertThat(multiLock.tryLock()).isTrue();
        assertThat(scriptCalls()).isEqualTo(1);
        multiLock.unlock();
        // The five releases cost one to five calls, because releases that are pending at the same
        // time are batched.
        assertThat(scriptCalls()).isBetween(2L, 1L + members.size());

        raw.resetStats();
        Lease all = multiLock.acquire(Duration.ofSeconds(1));
        assertThat(scriptCalls()).isEqualTo(1);
        all.close();
        assertThat(scriptCalls()).isBetween(2L, 1L + members.size());
      }
      try (Lease busy = members.get(3).acquire(Duration.ofSeconds(1));
          LockClient other = connect(TTL)) {
        DistributedLock otherLock =
            other.multiLock(members.stream().map(lock -> other.lock(lock.name())).toList());
        assertThat(otherLock.tryLock()).isFalse();
        raw.resetStats();
        assertThat(otherLock.tryLock()).isFalse();
        assertThat(scriptCalls()).as("commands for a refused attempt").isEqualTo(1);
        assertThat(busy.isHeld()).isTrue();
      }
    }
  }

  @Test
  void multiLockOf128Members_isAcquiredInOneCommand() throws InterruptedException {
    try (LockClient client = connect(TTL)) {
      List<DistributedLock> members = new ArrayList<>();
      for (int i = 0; i < 128; i++) {
        members.add(client.lock("many-" + i));
      }
      warmUp(members.get(0));
      raw.resetStats();
      try (Lease all = client.multiLock(members).acquire(Duration.ofSeconds(10))) {
        assertThat(scriptCalls()).isEqualTo(1);
        assertThat(all.isHeld()).isTrue();
      }
      await().untilAsserted(() -> assertThat(LeftoverKeys.of(raw)).isEmpty());
    }
  }

  @Test
  void reentry_costsNothing() {
    try (LockClient client = connect(TTL)) {
      DistributedLock lock = client.lock("reentry");
      lock.lock();
      raw.resetStats();
      for (int i = 0; i < 1_000; i++) {
        lock.lock();
        lock.unlock();
      }
      assertThat(scriptCalls()).isZero();
      lock.unlock();
    }
  }

  @Test
  void waiter_costsOneCommandToQueueAndNoneWhileItWaits() throws Exception {
    try (LockClient holder = connect(TTL);
        LockClient waiter = connect(TTL)) {
      DistributedLock lock = waiter.lock("queue");
      warmUp(lock);
      Lease held = holder.lock("queue").acquire(Duration.ofSeconds(1));
      raw.resetStats();
      CompletableFuture<Lease> waiting = lock.acquireAsync(Duration.ofMinutes(1));
      await().until(() -> lock.inspect().queue().size() == 1);
      long notifications = raw.commandStats().getOrDefault("publish", 0L);
      assertThat(notifications).as("notifications to the holder").isEqualTo(1);
      raw.resetStats();
      RedisFixture.sleep(Duration.ofSeconds(2));
      assertThat(scriptCalls()).isZero();
      held.close();
      waiting.get().close();
      assertThat(scriptCalls())
          .as("commands for the holder's and the waiter's release")
          .isEqualTo(2);
    }
  }

  /** The store contract tests also check, on every store, that such a waiter uses no CPU. */
  @Test
  void multiLockWaiter_withALongLeaseTime_sendsNoCommands() throws Exception {
    try (LockClient holder = connect(TTL);
        LockClient waiter = connect(TTL)) {
      Lease busy = holder.lock("idle-b").acquire(Duration.ofSeconds(5));
      DistributedLock both = waiter.multiLock(waiter.lock("idle-a"), waiter.lock("idle-b"));
      CompletableFuture<Lease> waiting =
          both.leaseTime(Duration.ofMinutes(1)).acquireAsync(Duration.ofMinutes(1));
      await().until(() -> waiter.lock("idle-b").inspect().queue().size() == 1);
      raw.resetStats();
      RedisFixture.sleep(Duration.ofSeconds(3));
      assertThat(scriptCalls()).isZero();
      assertThat(waiting).isNotDone();
      busy.close();
      waiting.get(5, TimeUnit.SECONDS).close();
    }
  }

  @Test
  @Tag("full")
  void tenThousandHeldLocks_areRenewedByOneCommand() throws Exception {
    Duration ttl = Duration.ofSeconds(9);
    try (LockClient client = connect(ttl)) {
      List<CompletableFuture<Lease>> pending = new ArrayList<>();
      for (int i = 0; i < 10_000; i++) {
        pending.add(client.lock("held-" + i).acquireAsync(Duration.ofSeconds(30)));
      }
      List<Lease> leases = new ArrayList<>();
      for (CompletableFuture<Lease> future : pending) {
        leases.add(future.get());
      }
      raw.resetStats();
      await()
          .during(ttl)
          .atMost(ttl.multipliedBy(2))
          .until(() -> leases.get(0).isHeld() && leases.get(9_999).isHeld());
      // Read the GET count before the renewal count, so that a renewal in between cannot make the
      // ratio too high.
      long lockKeyReads = raw.commandStats().get("get");
      long renewals = scriptCalls();
      assertThat(renewals).as("renewals in one TTL").isBetween(2L, 4L);
      assertThat(lockKeyReads).as("records read by the renewals").isBetween(1L, 100 * renewals);
      assertThat(leases).allMatch(Lease::isHeld);
    }
    await().untilAsserted(() -> assertThat(LeftoverKeys.of(raw)).isEmpty());
  }

  private static void warmUp(DistributedLock lock) {
    lock.lock();
    lock.unlock();
  }
}
