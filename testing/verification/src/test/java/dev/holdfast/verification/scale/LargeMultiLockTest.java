package dev.holdfast.verification.scale;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.chaos.ProxyNetwork;
import dev.holdfast.verification.load.Deployment;
import dev.holdfast.verification.load.LoadStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Multi-locks of 1,000 members on real servers. {@code ManyMembersTest} has the memory store. */
@Tag("slow")
class LargeMultiLockTest {

  private static final int SIZE = 1_000;
  private static final Duration WAIT = Duration.ofMinutes(1);

  private static String name(int index) {
    return "item:%04d".formatted(index);
  }

  static DistributedLock members(LockClient client, int from, int count) {
    return client.multiLock(
        IntStream.range(from, from + count).mapToObj(i -> client.lock(name(i))).toList());
  }

  /** The steps share the servers, whose start takes longer than most of them. */
  @ParameterizedTest
  @EnumSource
  @CiCases("redis")
  @Timeout(300)
  void thousandMembers_areHeldTogetherOrNotAtAll(LoadStore store) throws Exception {
    try (Deployment servers = store.start();
        // No session or key expires, which would hide a member that was left behind.
        LockClient client = LockClient.connect(store.address(servers.uri(), "ttl=1m"));
        LockClient other = LockClient.connect(store.address(servers.uri(), "ttl=1m"))) {
      commandsGrowLinearly(servers, client);
      overlappingSetsExcludeEachOther(client, other);
      busyLastMemberLeavesNoneHeld(client, other);
      outageHalfWayLeavesNoneHeld(store, servers, other);
      otherLockStaysRenewed(store, servers);
      longNamesFit(store, client);
    }
  }

  private static void commandsGrowLinearly(Deployment servers, LockClient client) throws Exception {
    members(client, 0, SIZE).acquire(WAIT).close();
    long start = servers.commands();
    for (int from = 0; from < SIZE; from += SIZE / 10) {
      members(client, from, SIZE / 10).acquire(WAIT).close();
    }
    long inTenParts = servers.commands() - start;
    members(client, 0, SIZE).acquire(WAIT).close();
    // Quadratic growth would give a factor of ten. Renewals and group commits vary the count.
    assertThat(servers.commands() - start - inTenParts).isLessThan(2 * inTenParts);
  }

  private static void overlappingSetsExcludeEachOther(LockClient first, LockClient second)
      throws Exception {
    AtomicInteger holders = new AtomicInteger();
    List<FutureTask<Boolean>> tasks =
        List.of(members(first, 0, SIZE), members(second, SIZE / 2, SIZE)).stream()
            .map(lock -> new FutureTask<>(() -> holdsAloneTwice(lock, holders)))
            .toList();
    tasks.forEach(task -> new Thread(task).start());
    for (FutureTask<Boolean> task : tasks) {
      assertThat(task.get(120, SECONDS)).isTrue();
    }
  }

  private static boolean holdsAloneTwice(DistributedLock lock, AtomicInteger holders)
      throws InterruptedException {
    boolean alone = true;
    for (int round = 0; round < 2; round++) {
      try (Lease lease = lock.acquire(WAIT)) {
        alone &= holders.incrementAndGet() == 1;
        // Gives a second holder time to appear.
        Thread.sleep(100);
        alone &= holders.decrementAndGet() == 0 && lease.isHeld();
      }
    }
    return alone;
  }

  private static void busyLastMemberLeavesNoneHeld(LockClient client, LockClient other)
      throws Exception {
    DistributedLock all = members(client, 0, SIZE);
    Callable<Lease> allButLast = () -> members(other, 0, SIZE - 1).acquire(Duration.ZERO);
    try (Lease _ = other.lock(name(SIZE - 1)).acquire(WAIT)) {
      assertThat(all.tryLock()).isFalse();
      allButLast.call().close();
      assertThat(all.tryAcquire(Duration.ofMillis(100))).isEmpty();
      allButLast.call().close();

      FutureTask<Lease> waiter = new FutureTask<>(() -> all.acquire(WAIT));
      Thread thread = new Thread(waiter);
      thread.start();
      await().atMost(WAIT).until(() -> client.status().held().size() == SIZE - 1);
      thread.interrupt();
      assertThatThrownBy(() -> waiter.get(60, SECONDS))
          .hasCauseInstanceOf(InterruptedException.class);
      assertThat(client.status().held()).isEmpty();
    }
    members(other, 0, SIZE).acquire(WAIT).close();
  }

  private static void outageHalfWayLeavesNoneHeld(
      LoadStore store, Deployment servers, LockClient other) throws Exception {
    try (ProxyNetwork network = servers.createNetwork();
        LockClient client =
            LockClient.connect(store.address(network.translate(servers.uri()), "ttl=1m"))) {
      // Its own client hands this member over without the store, so the cut precedes the rest.
      Lease middle = client.lock(name(SIZE / 2)).acquire(WAIT);
      var attempt = members(client, 0, SIZE).acquireAsync(Duration.ofSeconds(8));
      await().atMost(WAIT).until(() -> client.status().held().size() == SIZE / 2 + 1);
      network.forEach(TcpProxy::refuse);
      network.forEach(TcpProxy::cut);
      var _ = middle.closeAsync();

      assertThatThrownBy(() -> attempt.get(60, SECONDS))
          .hasCauseInstanceOf(StoreUnavailableException.class);
      assertThat(client.status().held()).isEmpty();
      network.forEach(TcpProxy::restore);
      members(other, 0, SIZE).acquire(Duration.ofSeconds(30)).close();
    }
  }

  private static void otherLockStaysRenewed(LoadStore store, Deployment servers) throws Exception {
    Duration ttl = Duration.ofSeconds(4);
    try (LockClient client =
            LockClient.builder(store.address(servers.uri())).sessionTtl(ttl).connect();
        Lease single = client.lock("single").acquire(WAIT)) {
      DistributedLock all = members(client, 0, SIZE);
      // A wait that is over at once still gets the free members.
      all.acquire(Duration.ofNanos(1)).close();
      try (Lease held = all.acquire(Duration.ZERO)) {
        await().during(ttl.plusSeconds(1)).atMost(WAIT).until(held::isHeld);
      }
      assertThat(single.isHeld()).isTrue();
    }
  }

  private static void longNamesFit(LoadStore store, LockClient client) throws InterruptedException {
    int nameBytes = 1_024;
    if (store == LoadStore.ZOOKEEPER) {
      // The paths of a session's nodes must fit into one packet.
      assertThatThrownBy(withLongNames(client, nameBytes)::tryLock)
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("jute.maxbuffer");
      assertThat(client.status().held()).isEmpty();
      nameBytes = 800;
    }
    withLongNames(client, nameBytes).acquire(WAIT).close();
  }

  private static DistributedLock withLongNames(LockClient client, int bytes) {
    String padding = "x".repeat(bytes - name(0).length());
    return client.multiLock(
        IntStream.range(0, 1_024).mapToObj(i -> client.lock(name(i) + padding)).toList());
  }

  /** Asking for the new holder of each lost member would take 200 s. */
  @Test
  @Timeout(60)
  void closeAfterALoss_onASlowLink_doesNotWaitForEachMember() throws Exception {
    try (Deployment servers = LoadStore.REDIS.start();
        ProxyNetwork network = servers.createNetwork();
        LockClient client = LockClient.connect(network.translate(servers.uri()))) {
      Lease lease = members(client, 0, SIZE).leaseTime(Duration.ofMillis(500)).acquire(WAIT);
      await().until(() -> lease.members().stream().allMatch(it -> it.lossReason().isPresent()));
      network.forEach(proxy -> proxy.delay(Direction.TO_CLIENT, Duration.ofMillis(200)));

      assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    }
  }
}
