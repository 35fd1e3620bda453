package dev.holdfast.zookeeper;

import static java.util.Collections.frequency;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.zookeeper.layout.EntryName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the release signal: a marker node that a holder creates and deletes as it releases, so that
 * the next waiter can acquire without listing the queue. Three clients queue for one lock, and the
 * third watches for the signal of the second.
 */
class ReleaseSignalTest extends ServerFixture {
  private final LockClient secondClient = client();
  private final List<Integer> allRequests = recordRequests();
  private Lease first;
  private CompletableFuture<Lease> second;
  private CompletableFuture<Lease> third;
  private List<String> nodes;

  @BeforeEach
  void enqueue() throws Exception {
    LockClient thirdClient = client();
    first = client().lock("k").acquire(WAIT);
    allRequests.clear();
    second = secondClient.lock("k").acquireAsync(WAIT);
    awaitChildren(path("k"), 2);
    third = thirdClient.lock("k").acquireAsync(WAIT);
    awaitChildren(path("k"), 3);
    nodes =
        children(path("k")).stream()
            .sorted(Comparator.comparingInt(EntryName::counterOf))
            .map(name -> path("k") + "/" + name)
            .toList();
    awaitWatched(nodes.get(0), nodes.get(1), nodes.get(1) + "~released");
  }

  @Test
  void release_grantsTheSuccessorWithoutAListing() throws Exception {
    Lease lease = grantSecond();
    int before = allRequests.size();
    lease.close();
    assertThat(third.get().fencingToken()).isGreaterThan(lease.fencingToken());
    List<Integer> requests = allRequests.stream().skip(before).toList();
    assertThat(requests).contains(OpCode.multi).doesNotContain(OpCode.delete);
    // If a periodic poll happens to run now, it adds one sync and two listings.
    assertThat(frequency(requests, OpCode.getChildren))
        .isLessThanOrEqualTo(2 * frequency(allRequests, OpCode.sync));
    assertThat(children(path("k"))).hasSize(1);
    awaitWatched();
  }

  @Test
  void cancelledPredecessor_doesNotGrantLock() {
    second.cancel(false);
    assertThirdWaitsForFirst();
  }

  @Test
  void closedPredecessor_doesNotGrantLock() {
    secondClient.close();
    assertThirdWaitsForFirst();
  }

  @Test
  void minimumHold_stillBlocksTheSuccessor() throws Exception {
    Lease lease = grantSecond();
    lease.holdAtLeast(Duration.ofHours(1));
    lease.close();
    await(() -> watched().contains(EntryName.minimumHoldPath(nodes.get(1))));
    assertThat(third).isNotDone();
  }

  @Test
  void changedNode_isReleasedWithoutASignal() throws Exception {
    Lease lease = grantSecond();
    rawClient().setData(nodes.get(1), server.tree().getNode(nodes.get(1)).getData(), 0);
    assertReleaseFallsBackToDelete(lease);
  }

  @Test
  void aclThatDeniesTheSignalNode_doesNotPreventTheRelease() throws Exception {
    Lease lease = grantSecond();
    ACL noCreate = new ACL(Perms.ALL & ~Perms.CREATE, ZooDefs.Ids.ANYONE_ID_UNSAFE);
    rawClient().setACL(path("k"), new ArrayList<>(List.of(noCreate)), -1);
    assertReleaseFallsBackToDelete(lease);
  }

  @Test
  void cancelledWaiter_removesItsWatch() {
    third.cancel(false);
    awaitWatched(nodes.get(0), nodes.get(1));
  }

  private Lease grantSecond() throws Exception {
    first.close();
    return second.get();
  }

  private void assertReleaseFallsBackToDelete(Lease lease) {
    List<Integer> requests = recordRequests();
    lease.close();
    assertThat(third).succeedsWithin(WAIT);
    assertThat(requests).containsSubsequence(OpCode.multi, OpCode.delete);
    awaitWatched();
  }

  private void assertThirdWaitsForFirst() {
    long session = server.tree().getNode(nodes.get(2)).stat.getEphemeralOwner();
    await(() ->
        server
            .tree()
            .getWatchesByPath()
            .toMap()
            .getOrDefault(nodes.get(0), Set.of())
            .contains(session));
    assertThat(third).isNotDone();
    first.close();
    assertThat(third).succeedsWithin(WAIT);
    awaitWatched();
  }

  private void awaitWatched(String... paths) {
    await(() -> watched().equals(Set.of(paths)));
  }

  private Set<String> watched() {
    return server.tree().getWatchesByPath().toMap().keySet().stream()
        .filter(watched -> watched.startsWith(path("k")))
        .collect(Collectors.toSet());
  }
}
