package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.RevokeMode;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.junit.jupiter.api.Test;

/**
 * Tests ZooKeeper's sequence counters, leader epochs, session timeouts and reply buffers at their
 * limits.
 */
class ServerLimitsTest extends ServerFixture {
  @Test
  void counterOverflow_keepsTheQueueInOrder() throws Exception {
    Lease holder = client().lock("k").acquire(WAIT);
    server.tree().getNode(path("k")).stat.setCversion(Integer.MAX_VALUE - 1);
    List<CompletableFuture<Lease>> waiters = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      waiters.add(client().lock("k").acquireAsync(WAIT));
      awaitChildren(path("k"), i + 2);
    }
    assertThat(children(path("k"))).filteredOn(name -> name.endsWith("2147483647")).hasSize(4);
    // After an overflow, the server assigns this negative counter to a create that arrives while
    // another create is in flight.
    rawClient()
        .create(
            path("k") + "/lock--2147483648",
            new byte[0],
            ZooDefs.Ids.OPEN_ACL_UNSAFE,
            CreateMode.EPHEMERAL);
    while (!waiters.isEmpty()) {
      assertThat(waiters).noneMatch(CompletableFuture::isDone);
      holder.close();
      Lease next = waiters.remove(0).get();
      assertThat(next.fencingToken()).isGreaterThan(holder.fencingToken());
      holder = next;
    }
    holder.close();
    assertThat(client().lock("k").tryLock()).isFalse();
  }

  @Test
  void fencingToken_isDerivedFromTheCzxid_untilTheLeaderEpochIsTooLarge() throws Exception {
    DistributedLock lock = client().lock("k");
    server.setZxid(Token.SEQUENCE_MAX - 1000);
    try (Lease lease = lock.acquire(WAIT)) {
      long czxid =
          server.tree().statNode(path("k") + "/" + children(path("k")).get(0), null).getCzxid();
      assertThat(lease.fencingToken()).isPositive().isEqualTo(czxid * 1024);
    }
    server.setZxid(Token.SEQUENCE_MAX + 1);
    assertThatThrownBy(lock::lock)
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("epoch 2097152 does not fit");
    assertThat(children(path("k"))).isEmpty();
  }

  @Test
  void leaseValidity_usesTheSessionTimeoutThatTheServerGranted() throws Exception {
    server.setMaxSessionTimeout(20_000);
    LockClient client = client();
    client.lock("k").acquire(WAIT).close();
    assertThat(client.status().sessions().get(0).ttl()).hasSeconds(20);
    assertThat(client.status().sessions().get(0).remaining()).isLessThan(Duration.ofSeconds(20));
  }

  @Test
  void listingOverMaxBuffer_failsClearly_andLeavesNoNode() throws Exception {
    DistributedLock defaultLayoutLock = client(LONG_TTL + "&maxBuffer=65536").lock("k");
    DistributedLock curatorLayoutLock =
        client(LONG_TTL + "&maxBuffer=65536&layout=curator").lock(path("k"));
    defaultLayoutLock.acquire(WAIT).close();
    rawClient()
        .multi(
            IntStream.range(0, 1200)
                .mapToObj(i ->
                    Op.create(
                        path("k") + "/" + "x".repeat(60) + i,
                        new byte[0],
                        ZooDefs.Ids.OPEN_ACL_UNSAFE,
                        CreateMode.PERSISTENT))
                .toList());
    for (DistributedLock lock : List.of(defaultLayoutLock, curatorLayoutLock)) {
      assertThatThrownBy(() -> lock.acquire(WAIT))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("jute.maxbuffer");
      assertThat(children(path("k"))).hasSize(1200);
    }
  }

  @Test
  void session_hasNoMoreNodesThanOneTransactionCanDelete() throws Exception {
    LockClient client = client(LONG_TTL + "&maxBuffer=65536");
    List<Lease> held = new ArrayList<>();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 66; i++) {
                held.add(client.lock("n".repeat(1000) + i).acquire(WAIT));
              }
            })
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("use more clients");
    held.get(0).close();
    client.lock(held.get(0).name()).acquire(WAIT).close();
  }

  @Test
  void permitsOfAQueueTooLongForOneTransaction_areReduced() throws Exception {
    String name = "s".repeat(1000);
    DistributedSemaphore semaphore = client().semaphore(name);
    semaphore.trySetPermits(40);
    List<dev.holdfast.Permits> held = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      held.add(semaphore.acquire(1, WAIT));
    }
    CompletableFuture<?> tooLarge = client().semaphore(name).acquireAsync(2, WAIT.multipliedBy(2));
    await(() -> semaphore.inspect().queue().size() == 1);
    client(LONG_TTL + "&maxBuffer=65536").semaphore(name).addPermits(-39);
    await(tooLarge::isCompletedExceptionally);
    assertThat(semaphore.inspect().holders()).hasSameSizeAs(held);
    assertThat(semaphore.inspect().queue()).isEmpty();
  }

  @Test
  void holderWithANegativeSessionId_isNotMistakenForItsMinimumHold() throws Exception {
    Lease lease = client().lock("k").atLeast(Duration.ofHours(1)).acquire(WAIT);
    assertThat(server.tree().getSessions()).isNotEmpty().allMatch(id -> id < 0);
    LockClient other = client();
    CompletableFuture<Boolean> overlapped =
        other.lock("k").acquireAsync(WAIT).thenApply(next -> lease.isHeld());
    other.revoke("k", lease.fencingToken(), RevokeMode.LEASE, WAIT);
    assertThat(overlapped.get()).isFalse();
  }

  @Test
  void latchWaiters_countTowardsTheSessionNodeLimit() throws Exception {
    LockClient client = client(LONG_TTL + "&maxBuffer=16384");
    List<DistributedCountDownLatch> latches =
        IntStream.range(0, 5).mapToObj(i -> client.countDownLatch("/".repeat(1000) + i)).toList();
    latches.forEach(latch -> latch.trySetCount(1));
    List<CompletableFuture<Void>> waits =
        latches.stream().limit(4).map(DistributedCountDownLatch::awaitAsync).toList();
    await(() -> server.tree().getEphemeralsCount() == 2 + 4);
    assertThatThrownBy(() -> latches.get(4).awaitAsync().get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("use more clients");
    assertThat(server.tree().getEphemeralsCount()).isEqualTo(2 + 4);
    latches.get(0).countDown();
    assertThat(waits.get(0)).succeedsWithin(WAIT);
    client.lock("/".repeat(1000)).acquire(WAIT).close();
  }

  @Test
  void namesThatZooKeeperReserves_areOrdinaryLocks() {
    List<String> names = List.of(".", "..", "%2E", "/", "//", "zookeeper", "lock-0000000001");
    LockClient holder = client();
    LockClient other = client();
    assertThat(names).allMatch(name -> holder.lock(name).tryLock());
    assertThat(names).noneMatch(name -> other.lock(name).tryLock());
    assertThat(other.list("*")).extracting(LockSummary::name).hasSameElementsAs(names);
  }

  @Test
  void shorterTimeoutAfterAReconnect_endsTheSession() throws Exception {
    var proxy = proxy();
    Lease lease = client(proxy.port(), LONG_TTL).lock("k").acquire(WAIT);
    server.setMaxSessionTimeout(300_000);
    proxy.cutClientSide();
    await(() -> !lease.isHeld());
    assertThat(children(path("k"))).hasSize(1);
  }

  @Test
  void delayedPermitChangeOnLongQueue_doesNotOverwriteRecreatedSemaphore() throws Exception {
    String name = "s".repeat(1000);
    DistributedSemaphore semaphore = client().semaphore(name);
    semaphore.trySetPermits(40);
    for (int i = 0; i < 10; i++) {
      semaphore.acquire(1, WAIT);
    }
    LockClient slow = client(LONG_TTL + "&maxBuffer=16384");
    slow.lock("k").acquire(WAIT).close();
    CompletableFuture<Runnable> write = server.delayNextTransaction();
    CompletableFuture<?> added =
        CompletableFuture.runAsync(() -> slow.semaphore(name).addPermits(1));
    assertThat(write).succeedsWithin(WAIT);
    semaphore.delete();
    assertThat(semaphore.trySetPermits(20)).isTrue();
    write.get().run();
    assertThat(added).succeedsWithin(WAIT);
    assertThat(semaphore.availablePermits()).isEqualTo(20 + 1 - 10);
  }
}
