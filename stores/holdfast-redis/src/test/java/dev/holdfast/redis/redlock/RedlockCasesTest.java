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

/** Failures that users of other Redlocks have met, over three servers. */
@SuppressWarnings("LockNotBeforeTry")
class RedlockCasesTest {

  private static Nodes nodes;

  @BeforeAll
  static void start() {
    nodes = Nodes.start(3);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static long millisSince(long startNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }

  private static void pausing(int... paused) {
    for (int node : paused) {
      nodes.get(node).pause();
    }
  }

  private static void resuming(int... paused) {
    for (int node : paused) {
      nodes.get(node).resume();
    }
  }

  @Test
  void c111_lateAnswer_leavesNothingBehind() {
    try (LockClient a = nodes.connect("&nodeTimeout=2s");
        LockClient b = nodes.connect("")) {
      a.lock("warm").lock();
      a.lock("warm").unlock();
      pausing(1, 2);
      try {
        assertThatThrownBy(() -> a.lock("c111").tryLock()).hasMessageContaining("no quorum");
      } finally {
        resuming(1, 2);
      }
      await().pollInSameThread().until(() -> b.lock("c111").tryLock());
      b.lock("c111").unlock();
      await().until(() -> nodes.holding("c111") == 0);
    }
  }

  @Test
  void c113_slowNode_doesNotDelayTheTruth() throws Exception {
    try (PausableTime time = new PausableTime();
        LockClient a =
            LockClient.builder(nodes.uri("&ttl=10s&nodeTimeout=8s&timeout=4m"))
                .time(time, time)
                .connect()) {
      Lease lease = a.lock("c113").leaseTime(Duration.ofSeconds(3)).acquire(Duration.ZERO);
      pausing(2);
      try (var noTimeouts = time.pauseTimers()) {
        assertThat(lease.isHeld()).isTrue();
        await().until(() -> !lease.isHeld());
      } finally {
        resuming(2);
      }
    }
  }

  @Test
  void c115_deadNode_eatsNoWait() throws Exception {
    try (PausableTime time = new PausableTime();
        LockClient a =
            LockClient.builder(nodes.uri("&ttl=30s&nodeTimeout=8s&timeout=4m"))
                .time(time, time)
                .connect()) {
      a.lock("warm").lock();
      a.lock("warm").unlock();
      pausing(0);
      try (var noTimeouts = time.pauseTimers()) {
        assertThat(a.lock("c115").tryLock(6, TimeUnit.SECONDS)).isTrue();
        a.lock("c115").unlock();
      } finally {
        resuming(0);
      }
      await().until(() -> nodes.holding("c115") == 0);
    }
  }

  @Test
  void c116_memberOfAnother_isNeverTouched() {
    nodes.command(1, "SET", "c116", "x", "PX", "60000");
    try (LockClient a = nodes.connect("&ttl=4s")) {
      DistributedLock lock = a.lock("c116");
      lock.lock();
      long startNanos = System.nanoTime();
      await().until(() -> millisSince(startNanos) > 5_000);
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      lock.unlock();
    }
    assertThat(nodes.value(1, "c116")).isEqualTo("x");
    assertThat(nodes.holding("c116")).isEqualTo(1);
  }

  @Test
  void c045_negativeWait_neverTwoOwners() throws Exception {
    AtomicInteger inside = new AtomicInteger();
    List<CompletableFuture<Integer>> rounds = new ArrayList<>();
    try (LockClient a = nodes.connect("&ttl=10s");
        LockClient b = nodes.connect("&ttl=10s")) {
      for (LockClient client : List.of(a, b)) {
        rounds.add(CompletableFuture.supplyAsync(() -> visits(client, inside), this::inThread));
      }
      for (CompletableFuture<Integer> round : rounds) {
        assertThat(round.get(60, TimeUnit.SECONDS)).isZero();
      }
    }
  }

  private void inThread(Runnable task) {
    new Thread(task).start();
  }

  /** Returns how often somebody else was inside. */
  private static int visits(LockClient client, AtomicInteger inside) {
    int met = 0;
    DistributedLock lock = client.lock("c045").leaseTime(Duration.ofSeconds(10));
    try {
      for (int round = 0; round < 50; round++) {
        if (lock.tryLock(-1, TimeUnit.SECONDS)) {
          met += inside.incrementAndGet() - 1;
          inside.decrementAndGet();
          lock.unlock();
        }
      }
    } catch (InterruptedException end) {
      throw new IllegalStateException(end);
    }
    return met;
  }

  @Test
  void c046_leaseShorterThanTheWait_oneOwner() throws Exception {
    nodes.command(2, "SET", "c046", "x", "PX", "3000");
    nodes.command(1, "SET", "c046", "x", "PX", "1500");
    try (LockClient a = nodes.connect("&ttl=5s");
        LockClient b = nodes.connect("&ttl=5s")) {
      AtomicInteger owners = new AtomicInteger();
      List<CompletableFuture<Void>> both = new ArrayList<>();
      for (LockClient client : List.of(a, b)) {
        both.add(
            client
                .lock("c046")
                .leaseTime(Duration.ofSeconds(4))
                .acquireAsync(Duration.ofSeconds(15))
                .thenAccept(
                    lease -> {
                      assertThat(owners.incrementAndGet()).isEqualTo(1);
                      assertThat(lease.isHeld()).isTrue();
                      owners.decrementAndGet();
                      lease.close();
                    }));
      }
      for (CompletableFuture<Void> each : both) {
        each.get(20, TimeUnit.SECONDS);
      }
    }
  }

  /** What is kept in memory is gone with the process; the others must not find the lock free. */
  @Test
  void c020_majorityForgets_itIsNotGivenTwice_andTheNextTokenIsHigher() throws Exception {
    for (int node = 0; node < nodes.size(); node++) {
      int one = node;
      await().until(() -> nodes.uptimeSeconds(one) > 2);
    }
    String uri = nodes.uri("&ttl=1s").replace("longestTtl=0s", "longestTtl=1s");
    try (LockClient a = LockClient.connect(uri);
        LockClient b = LockClient.connect(uri)) {
      Lease lease = a.lock("c020").acquire(Duration.ZERO);
      nodes.get(0).restartWithoutData();
      nodes.get(1).restartWithoutData();
      Optional<Lease> next = Optional.empty();
      while (next.isEmpty()) {
        next = tryAcquire(b, "c020");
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
  void c021_pausedHolder_knowsAtOnce_andItsTokenIsLower() throws Exception {
    try (LineProcess paused =
            ChildJvm.of(HolderMain.class, nodes.uri("&ttl=1s"), "c021").options("-Xmx64m").start();
        LockClient b = nodes.connect("&ttl=10s")) {
      String told = paused.await("token ", Duration.ofSeconds(60));
      long token = Long.parseLong(told.substring(told.indexOf("token ") + 6).strip());
      paused.pause();
      try (Lease next = b.lock("c021").acquire(Duration.ofSeconds(20))) {
        assertThat(next.fencingToken()).isGreaterThan(token);
        paused.resume();
        paused.send("?");
        assertThat(paused.await("held ", Duration.ofSeconds(20))).contains("held false");
      }
    }
  }

  @Test
  void c146_failingCalls_leaveNothing() throws Exception {
    try (LockClient holder = nodes.connect("&ttl=30s");
        LockClient failing = nodes.connect("&ttl=30s&nodeTimeout=200ms")) {
      holder.lock("c146").lock();
      Set<String> ends = new TreeSet<>();
      for (int call = 0; call < 60; call++) {
        if (call == 40) {
          pausing(0, 1);
        }
        if (call % 5 == 0) {
          Thread.currentThread().interrupt();
        }
        try {
          ends.add("" + failing.lock("c146").tryLock(5, TimeUnit.MILLISECONDS));
        } catch (InterruptedException | StoreUnavailableException expected) {
          ends.add(expected.getClass().getSimpleName());
        }
      }
      resuming(0, 1);
      assertThat(ends)
          .containsExactly("InterruptedException", "StoreUnavailableException", "false");
      await().until(() -> failing.status().waiting().isEmpty());
      await().until(() -> nodes.listening(2, "c146") == 0);
      holder.lock("c146").unlock();
      await().until(() -> nodes.holding("c146") == 0);
    }
  }
}
