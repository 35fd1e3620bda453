package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.zookeeper.layout.EntryName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.junit.jupiter.api.Test;

/**
 * Counts the server requests of an uncontended acquisition and of a handoff. Also tests the fast
 * path for a lock with a single client, which creates its node without a transaction or a listing.
 */
class RequestCountTest extends ServerFixture {

  private static final long RAISED = 1L << 60;

  @Test
  void freeLock_costsOneRequestToAcquireAndOneToRelease() throws Exception {
    DistributedLock lock = client().lock("k");
    lock.acquire(WAIT).close();
    List<Integer> requests = recordRequests();
    lock.acquire(WAIT).close();
    assertThat(requests).hasSize(2);
  }

  @Test
  void raisedTokens_addNoRequestToAFreeLock() throws Exception {
    client().raiseTokens(RAISED);
    DistributedLock lock = client().lock("k");
    lock.acquire(WAIT).close();
    List<Integer> requests = recordRequests();

    try (Lease lease = lock.acquire(WAIT)) {
      assertThat(lease.fencingToken()).isGreaterThan(RAISED);
    }

    assertThat(requests).hasSize(2);
  }

  @Test
  void repeatedRaise_costsOneReadAndOneWrite_beforeItListsTheLocks() throws Exception {
    LockClient client = client();
    client.lock("k").acquire(WAIT).close();
    client.raiseTokens(RAISED);
    List<Integer> requests = recordRequests();

    client.raiseTokens(2 * RAISED);

    // The periodic check of the sessions starts with a sync.
    if (requests.get(1) != OpCode.sync) {
      assertThat(requests).startsWith(OpCode.getData, OpCode.multi);
    }
  }

  @Test
  void raiseDuringADisconnect_isSeenAfterIt() throws Exception {
    TcpProxy proxy = proxy();
    DistributedLock lock = client(proxy.port(), LONG_TTL).lock("k");
    lock.acquire(WAIT).close();

    proxy.blackHole();
    client().raiseTokens(RAISED);
    proxy.cutClientSide();
    proxy.heal();

    assertThat(lock.acquire(WAIT).fencingToken()).isGreaterThan(RAISED);
  }

  @Test
  void waiter_watchesOnlyItsPredecessor_andAReleaseWakesOne() throws Exception {
    Lease holder = client().lock("k").acquire(WAIT);
    List<CompletableFuture<Lease>> waiters = new ArrayList<>();
    for (LockClient client : List.of(client(), client(), client())) {
      waiters.add(client.lock("k").acquireAsync(WAIT));
      await(() -> watchers().size() == waiters.size());
    }
    List<EntryName> queue =
        children(path("k")).stream()
            .map(name -> EntryName.parse(name).orElseThrow())
            .sorted(Comparator.comparingInt(EntryName::counter))
            .toList();
    for (int i = 1; i < queue.size(); i++) {
      assertThat(watchers().get(path("k") + "/" + queue.get(i - 1).name()))
          .containsExactly(queue.get(i).session());
    }
    // Watches on three predecessors, two release signal nodes, and the floor and two notification
    // nodes for each of the four sessions. The count would include any child watches.
    await(() -> server.tree().getWatchCount() == 3 + 2 + 4 * 3);

    List<Integer> requests = recordRequests();
    holder.close();
    assertThat(waiters.get(0)).succeedsWithin(WAIT);
    // If a periodic poll happens to run now, it adds one sync and two listings.
    assertThat(Collections.frequency(requests, OpCode.getChildren))
        .isBetween(1, 1 + 2 * Collections.frequency(requests, OpCode.sync));
  }

  private Map<String, Set<Long>> watchers() {
    Map<String, Set<Long>> all = server.tree().getWatchesByPath().toMap();
    all.keySet()
        .removeIf(watched -> !watched.startsWith(path("k")) || watched.endsWith("~released"));
    return all;
  }

  /**
   * Without the sync, the write could reach the leader before the follower's ping response; see
   * {@code LivenessProof}.
   */
  @Test
  void renewalInAnEnsemble_syncsBeforeItWrites() throws Exception {
    server.setZxid(1L << 32);
    client("ttl=5s").lock("k").acquire(WAIT);
    List<Integer> requests = recordRequests();
    await(() -> Collections.frequency(requests, OpCode.multi) >= 2);
    assertThat(List.copyOf(requests)).containsSubsequence(OpCode.multi, OpCode.sync, OpCode.multi);
  }

  @Test
  void singleClient_createsWithoutTransaction_andDetectsAnotherHolder() throws Exception {
    DistributedLock lock = lockAcquiredTwice(client());
    List<Integer> requests = recordRequests();
    lock.acquire(WAIT).close();
    assertThat(requests).containsExactly(OpCode.create2, OpCode.delete);
    client().lock("k").acquire(WAIT);
    assertThat(lock.tryLock()).isFalse();
  }

  @Test
  void singleClient_isBlockedByItsOwnMinimumHold() throws Exception {
    DistributedLock lock = lockAcquiredTwice(client());
    lock.atLeast(Duration.ofHours(1)).acquire(WAIT).close();
    assertThat(lock.tryLock()).isFalse();
  }

  @Test
  void singleClient_recreatesRemovedParent() throws Exception {
    DistributedLock lock = lockAcquiredTwice(client());
    server.reapContainers();
    await(() -> server.tree().getNode(path("k")) == null);
    assertThat(lock.tryLock()).isTrue();
    assertThat(children(path("k"))).hasSize(1);
  }

  @Test
  void consecutiveCounterUnderRecreatedParent_doesNotGrantLock() throws Exception {
    DistributedLock lock = lockAcquiredTwice(client());
    DistributedLock other = client().lock("k");
    server.reapContainers();
    await(() -> server.tree().getNode(path("k")) == null);
    other.acquire(WAIT).close();
    other.acquire(WAIT);
    assertThat(lock.tryLock()).isFalse();
  }
}
