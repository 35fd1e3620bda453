package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failures that users of other Redlock implementations have reported, tested on three servers. */
@SuppressWarnings("LockNotBeforeTry")
@Tag("slow")
class RedlockCasesTest {

  private static RedlockServers nodes;

  @BeforeAll
  static void start() {
    nodes = RedlockServers.start(3);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static long millisSince(long startNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  private static void pause(int... paused) {
    for (int node : paused) {
      nodes.get(node).pause();
    }
  }

  private static void resume(int... paused) {
    for (int node : paused) {
      nodes.get(node).resume();
    }
  }

  @Test
  void lateReply_leavesNoKey() {
    try (LockClient a = nodes.connect("&nodeTimeout=2s");
        LockClient b = nodes.connect("")) {
      a.lock("warm").lock();
      a.lock("warm").unlock();
      pause(1, 2);
      try {
        assertThatThrownBy(() -> a.lock("late-reply").tryLock()).hasMessageContaining("no quorum");
      } finally {
        resume(1, 2);
      }
      await().pollInSameThread().until(() -> b.lock("late-reply").tryLock());
      b.lock("late-reply").unlock();
      await().until(() -> nodes.countWithKey("late-reply") == 0);
    }
  }

  @Test
  void pausedNode_doesNotDelayLeaseTimeExpiry() throws Exception {
    try (PausableTime time = new PausableTime();
        LockClient a =
            LockClient.builder(nodes.uri("&ttl=10s&nodeTimeout=8s&timeout=4m"))
                .time(time, time)
                .connect()) {
      Lease lease = a.lock("slow-node").leaseTime(Duration.ofSeconds(3)).acquire(Duration.ZERO);
      pause(2);
      try (var noTimeouts = time.pauseTimers()) {
        assertThat(lease.isHeld()).isTrue();
        await().until(() -> !lease.isHeld());
      } finally {
        resume(2);
      }
    }
  }

  @Test
  void deadNode_delaysNeitherAcquireNorRelease() throws Exception {
    try (PausableTime time = new PausableTime();
        LockClient a =
            LockClient.builder(nodes.uri("&ttl=30s&nodeTimeout=8s&timeout=4m"))
                .time(time, time)
                .connect()) {
      a.lock("warm").lock();
      a.lock("warm").unlock();
      pause(0);
      try (var noTimeouts = time.pauseTimers()) {
        assertThat(a.lock("dead-node").tryLock(6, TimeUnit.SECONDS)).isTrue();
        a.lock("dead-node").unlock();
      } finally {
        resume(0);
      }
      await().until(() -> nodes.countWithKey("dead-node") == 0);
    }
  }

  @Test
  void keyOfAnotherHolder_isLeftIntact() {
    nodes.command(1, "SET", "foreign-key", "x", "PX", "60000");
    try (LockClient a = nodes.connect("&ttl=4s")) {
      DistributedLock lock = a.lock("foreign-key");
      lock.lock();
      long startNanos = System.nanoTime();
      await().until(() -> millisSince(startNanos) > 5_000);
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      lock.unlock();
    }
    assertThat(nodes.value(1, "foreign-key")).isEqualTo("x");
    assertThat(nodes.countWithKey("foreign-key")).isEqualTo(1);
  }

  @Test
  void negativeWait_neverAllowsTwoHolders() throws Exception {
    AtomicInteger activeHolders = new AtomicInteger();
    List<CompletableFuture<Integer>> rounds = new ArrayList<>();
    try (LockClient a = nodes.connect("&ttl=10s");
        LockClient b = nodes.connect("&ttl=10s")) {
      for (LockClient client : List.of(a, b)) {
        rounds.add(
            CompletableFuture.supplyAsync(
                () -> countOverlaps(client, activeHolders), this::runInNewThread));
      }
      for (CompletableFuture<Integer> round : rounds) {
        assertThat(round.get(60, TimeUnit.SECONDS)).isZero();
      }
    }
  }

  private void runInNewThread(Runnable task) {
    new Thread(task).start();
  }

  /** Returns how often another client was in the critical section. */
  private static int countOverlaps(LockClient client, AtomicInteger activeHolders) {
    int overlaps = 0;
    DistributedLock lock = client.lock("negative-wait").leaseTime(Duration.ofSeconds(10));
    try {
      for (int round = 0; round < 50; round++) {
        if (lock.tryLock(-1, TimeUnit.SECONDS)) {
          overlaps += activeHolders.incrementAndGet() - 1;
          activeHolders.decrementAndGet();
          lock.unlock();
        }
      }
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
    return overlaps;
  }

  @Test
  void leaseTimeShorterThanTheWait_neverAllowsTwoHolders() throws Exception {
    nodes.command(2, "SET", "short-lease", "x", "PX", "3000");
    nodes.command(1, "SET", "short-lease", "x", "PX", "1500");
    try (LockClient a = nodes.connect("&ttl=5s");
        LockClient b = nodes.connect("&ttl=5s")) {
      AtomicInteger owners = new AtomicInteger();
      List<CompletableFuture<Void>> acquisitions = new ArrayList<>();
      for (LockClient client : List.of(a, b)) {
        acquisitions.add(
            client
                .lock("short-lease")
                .leaseTime(Duration.ofSeconds(4))
                .acquireAsync(Duration.ofSeconds(15))
                .thenAccept(lease -> {
                  assertThat(owners.incrementAndGet()).isEqualTo(1);
                  assertThat(lease.isHeld()).isTrue();
                  owners.decrementAndGet();
                  lease.close();
                }));
      }
      for (CompletableFuture<Void> acquisition : acquisitions) {
        acquisition.get(20, TimeUnit.SECONDS);
      }
    }
  }

  /**
   * A restart without persistence loses the keys; other clients must still not acquire the lock.
   */
  @Test
  void majorityLosesItsData_lockIsNotGrantedTwice_andTheNextTokenIsHigher() throws Exception {
    for (int node = 0; node < nodes.size(); node++) {
      int index = node;
      await().until(() -> nodes.uptimeSeconds(index) > 2);
    }
    String uri = nodes.uri("&ttl=1s").replace("longestTtl=0s", "longestTtl=1s");
    try (LockClient a = LockClient.connect(uri);
        LockClient b = LockClient.connect(uri)) {
      Lease lease = a.lock("data-loss").acquire(Duration.ZERO);
      nodes.get(0).restartWithoutData();
      nodes.get(1).restartWithoutData();
      Optional<Lease> next = Optional.empty();
      while (next.isEmpty()) {
        next = tryAcquire(b, "data-loss");
        assertThat(next.isPresent() && lease.isHeld()).isFalse();
      }
      assertThat(next.orElseThrow().fencingToken()).isGreaterThan(lease.fencingToken());
      next.orElseThrow().close();
    }
  }

  private static Optional<Lease> tryAcquire(LockClient client, String name)
      throws InterruptedException {
    try {
      return client.lock(name).tryAcquire(Duration.ofMillis(50));
    } catch (StoreUnavailableException noQuorum) {
      return Optional.empty();
    }
  }

  @Test
  @Tag("slow")
  void pausedHolder_seesTheLossOnResuming_andHasTheLowerToken() throws Exception {
    try (LineProcess paused =
            ChildJvm.of(HolderMain.class, nodes.uri("&ttl=1s"), "paused")
                .options("-Xmx64m")
                .start();
        LockClient b = nodes.connect("&ttl=10s")) {
      String line = paused.await("token ", Duration.ofSeconds(60));
      long token = Long.parseLong(line.substring(line.indexOf("token ") + 6).strip());
      paused.pause();
      try (Lease next = b.lock("paused").acquire(Duration.ofSeconds(20))) {
        assertThat(next.fencingToken()).isGreaterThan(token);
        paused.resume();
        paused.send("?");
        assertThat(paused.await("held ", Duration.ofSeconds(20))).contains("held false");
      }
    }
  }

  @Test
  void failingCalls_leaveNoKeysOrSubscriptions() throws Exception {
    try (LockClient holder = nodes.connect("&ttl=30s");
        LockClient failing = nodes.connect("&ttl=30s&nodeTimeout=200ms")) {
      holder.lock("failing").lock();
      Set<String> outcomes = new TreeSet<>();
      for (int call = 0; call < 60; call++) {
        if (call == 40) {
          pause(0, 1);
        }
        if (call % 5 == 0) {
          Thread.currentThread().interrupt();
        }
        try {
          outcomes.add("" + failing.lock("failing").tryLock(5, TimeUnit.MILLISECONDS));
        } catch (InterruptedException | StoreUnavailableException expected) {
          outcomes.add(expected.getClass().getSimpleName());
        }
      }
      resume(0, 1);
      assertThat(outcomes)
          .containsExactly("InterruptedException", "StoreUnavailableException", "false");
      await().until(() -> failing.status().waiting().isEmpty());
      await().until(() -> nodes.subscribers(2, "failing") == 0);
      holder.lock("failing").unlock();
      await().until(() -> nodes.countWithKey("failing") == 0);
    }
  }
}
