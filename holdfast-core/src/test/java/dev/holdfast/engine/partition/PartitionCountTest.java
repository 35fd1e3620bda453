package dev.holdfast.engine.partition;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.RevokeMode;
import dev.holdfast.engine.partition.GroupFixture.Node;
import dev.holdfast.engine.partition.GroupFixture.Run;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.MemberNote;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Members with different numbers of partitions never work at the same time. */
class PartitionCountTest {

  private final GroupFixture group = new GroupFixture(1);
  private final ResourceId members =
      new ResourceId(ResourceKind.LOCK, MemberNote.memberLock(group.name));
  private final CountDownLatch stepEnd = new CountDownLatch(1);

  @AfterEach
  void close() {
    stepEnd.countDown();
    group.close();
  }

  @Test
  void memberWithAnotherCount_isRefusedWithTheSteps_andDisturbsNobody() {
    group.settled(2, 4);

    Node other = group.join(8);
    group.advance(ofSeconds(5));

    assertThat(other.refusal.join().orElseThrow())
        .contains("has 8 partitions", "running with 4, in node-0", "stop all members");
    assertThat(other.client.status().held()).isEmpty();
    assertThat(other.client.partitionStatus()).isEmpty();
    assertThat(group.runs).hasSize(4);
  }

  @Test
  void twoCountsThatStartAtOnce_runOnlyTheFirst() {
    Node first = group.join(4);
    Node second = group.join(8);
    group.awaitBalanced(List.of(first), 4);

    assertThat(first.refusal.join()).isEmpty();
    assertThat(second.refusal.join()).isPresent();
    assertThat(group.runs).extracting(Run::node).containsOnly(first);
  }

  @Test
  void firstMember_waitsWhileALaterEntryHasAnotherCount() {
    Node first = group.join(4);
    while (group.store.inspect(members).holders().isEmpty()) {
      assertThat(group.time.step()).isTrue();
    }
    first.pause(); // before its first reading
    String note = new MemberNote(MemberNote.Kind.MEMBER, 1, 1, 8).text();
    CompletableFuture<Lease> later =
        group.outsider().client.readWriteLock(members.name()).readLock().note(note).acquireAsync();
    group.advanceUntil(later::isDone, ofSeconds(1));

    first.resume();
    group.advance(ofSeconds(10));
    assertThat(first.refusal.join()).isEmpty();
    assertThat(group.runs).isEmpty();

    var _ = later.join().closeAsync();
    group.awaitBalanced(List.of(first), 4);
  }

  @Test
  void leavingMember_excludesAnotherCountUntilItsLastWorkerHasReturned() {
    Node leaving = group.join(4, partition -> stepEnd.await());
    group.awaitBalanced(List.of(leaving), 4);
    var _ = leaving.leave();
    group.advance(ofSeconds(2));

    Node early = group.join(8);
    group.advance(ofSeconds(2));
    assertThat(early.refusal.join()).isPresent();

    stepEnd.countDown();
    group.advance(GroupFixture.STEP);
    group.awaitBalanced(List.of(group.join(8)), 8);
  }

  @Test
  void pausedMember_thatFindsAnotherCount_waitsUntilThatIsGone() {
    Node paused = group.settled(1, 4).get(0);
    paused.pause();
    group.advance(GroupFixture.TTL.plusSeconds(1));
    Node other = group.settled(1, 8).get(0);

    paused.resume();
    group.advance(ofSeconds(20));
    assertThat(group.running).extracting(Run::node).containsOnly(other);
    assertThat(group.runs).hasSize(12);
    assertThat(group.warnings("member")).anyMatch(it -> it.contains("running with 8"));

    var _ = other.leave();
    group.awaitBalanced(List.of(paused), 4);
  }

  /** As in a Redis Cluster, where the member lock and a partition can be in different shards. */
  @Test
  void lostEntry_endsTheLeasesOfItsPartitions_butReleasesNoneUnderItsWorker() {
    Node node = group.join(2, partition -> stepEnd.await());
    group.awaitBalanced(List.of(node), 2);
    List<Run> runs = List.copyOf(group.runs);
    long token = group.store.inspect(members).holders().get(0).fencingToken();

    group.revoke(members.name(), token, RevokeMode.FORCE);
    group.advance(Duration.ofMillis(100));

    assertThat(runs).noneMatch(run -> run.partition().lease().isHeld());
    ResourceId partition = new ResourceId(ResourceKind.LOCK, group.name + "/0");
    assertThat(group.store.inspect(partition).holders()).hasSize(1);
  }

  @Test
  void revokedEntry_staysUntilTheWorkersHaveReturned() {
    Node node = group.join(2, partition -> stepEnd.await());
    group.awaitBalanced(List.of(node), 2);
    long token = group.store.inspect(members).holders().get(0).fencingToken();

    group.revoke(members.name(), token, RevokeMode.HOLDER);
    group.advance(ofSeconds(2));
    assertThat(group.store.inspect(members).holders()).anyMatch(it -> it.fencingToken() == token);

    stepEnd.countDown();
    group.advance(GroupFixture.STEP);
    assertThat(group.store.inspect(members).holders()).noneMatch(it -> it.fencingToken() == token);
  }

  @Test
  void unlistedMember_continuesForAWhile_butStopsBeforeANewcomerBegins() {
    group.settled(1, 4);
    List<Run> runs = List.copyOf(group.runs);

    group.store.forget(members);
    group.advance(ofSeconds(2));
    assertThat(runs).allMatch(run -> run.partition().isActive());

    group.join(4);
    group.advance(Duration.ofMillis(700));
    assertThat(runs).noneMatch(run -> run.partition().lease().isHeld());
    assertThat(group.runs).isEqualTo(runs);
  }

  @Test
  void deletedMemberLock_isWrittenAgain() {
    List<Node> nodes = group.settled(2, 4);

    group.store.forget(members);
    group.advanceUntil(() -> group.store.inspect(members).holders().size() == 2, ofSeconds(10));

    group.awaitBalanced(nodes, 4);
  }
}
