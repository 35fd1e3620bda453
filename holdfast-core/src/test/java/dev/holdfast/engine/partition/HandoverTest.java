package dev.holdfast.engine.partition;

import static dev.holdfast.engine.partition.GroupFixture.TTL;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.RevokeMode;
import dev.holdfast.engine.partition.GroupFixture.Node;
import dev.holdfast.engine.partition.GroupFixture.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How partitions move when members join, leave and crash. */
class HandoverTest {

  private final GroupFixture group = new GroupFixture(1);
  private final CountDownLatch stepEnd = new CountDownLatch(1);

  @AfterEach
  void close() {
    stepEnd.countDown();
    group.close();
  }

  @Test
  void membersThatStartTogether_startEachWorkerOnce() {
    List<Node> nodes = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      nodes.add(group.join(16));
      group.advance(ofMillis(300));
    }
    group.awaitBalanced(nodes, 16);
    group.advance(TTL.multipliedBy(3));

    assertThat(group.runs).hasSize(16);
    assertThat(group.log).isEmpty();
  }

  @Test
  void membersThatKeepArriving_doNotPostponeTheWorkForEver() {
    for (int i = 0; i < 10; i++) {
      group.join(16);
      group.advance(ofMillis(400));
    }

    assertThat(group.runs).isNotEmpty();
  }

  @Test
  void joiningMember_takesItsShare_andMostWorkersContinue() {
    List<Node> nodes = new ArrayList<>(group.settled(4, 64));

    nodes.add(group.join(64));
    group.awaitBalanced(nodes, 64);

    assertThat(nodes.get(4).owned()).hasSize(12);
    assertThat(group.runs.size() - 64).isBetween(12, 20);
  }

  @Test
  void singlePartition_staysWithTheOldestMember_untilThatLeaves() {
    List<Node> nodes = group.settled(4, 1);
    assertThat(group.runs).extracting(Run::node).containsExactly(nodes.get(0));

    var _ = nodes.get(0).leave();
    Duration gap = group.awaitBalanced(nodes.subList(1, 4), 1);

    assertThat(group.runs).extracting(Run::node).containsExactly(nodes.get(0), nodes.get(1));
    assertThat(gap).isLessThan(ofSeconds(1));
  }

  @Test
  void crashedMember_isReplacedSoonAfterItsSessionExpires() {
    List<Node> nodes = group.settled(3, 12);

    nodes.get(0).pause();
    Duration gap = group.awaitBalanced(nodes.subList(1, 3), 12);

    assertThat(gap).isLessThan(TTL.plusSeconds(1));
  }

  @Test
  void pausedMember_seesItsLossAtOnce_andTakesItsShareAgain() {
    List<Node> nodes = group.settled(2, 4);
    List<Run> stale = group.runs.stream().filter(run -> run.node() == nodes.get(0)).toList();

    nodes.get(0).pause();
    group.awaitBalanced(nodes.subList(1, 2), 4);
    assertThat(stale).hasSize(2).noneMatch(run -> run.partition().isActive());

    nodes.get(0).resume();
    group.awaitBalanced(nodes, 4);
  }

  @Test
  void leavingMember_keepsOnlyThePartitionWhoseWorkerHasNotReturned() {
    Node leaving = joinWithSlowPartitionZero(4);
    Lease slow = leaseOf(0);

    CompletableFuture<Void> left = leaving.leave();
    Node next = group.join(4);
    group.advance(ofSeconds(5));

    assertThat(next.owned()).containsExactly(1, 2, 3);
    assertThat(slow.isHeld()).isTrue();
    assertThat(left).isNotDone();

    stepEnd.countDown();
    group.advance(GroupFixture.STEP);
    assertThat(next.owned()).containsExactly(0, 1, 2, 3);
    assertThat(leaseOf(0).fencingToken()).isGreaterThan(slow.fencingToken());
    assertThat(left).isCompleted();
    assertThat(leaving.client.partitionStatus()).isEmpty();
    assertThat(leaving.client.status().held()).isEmpty();
    assertThat(group.log).isEmpty();
  }

  @Test
  void workerThatIgnoresTheStop_isInterruptedAndReported_butKeepsItsLock() {
    AtomicInteger interrupts = new AtomicInteger();
    Node stuck =
        group.join(
            1,
            partition -> {
              while (stepEnd.getCount() > 0) {
                try {
                  stepEnd.await();
                } catch (InterruptedException ignored) {
                  interrupts.incrementAndGet();
                }
              }
            });
    group.awaitBalanced(List.of(stuck), 1);
    Node next = group.join(1);

    var _ = stuck.leave();
    group.advance(ofSeconds(9));
    assertThat(group.log).isEmpty();
    group.advance(ofSeconds(2));
    await().until(() -> interrupts.get() == 1);
    group.advance(ofSeconds(10));
    await().until(() -> interrupts.get() == 2);

    assertThat(group.warnings("member")).hasSize(2).allMatch(it -> it.contains("has not stopped"));
    assertThat(group.log.get(0).getThrown()).hasStackTraceContaining("CountDownLatch.await");
    assertThat(stuck.member.status().failing()).containsExactly(0);
    assertThat(stuck.owned()).containsExactly(0);
    assertThat(next.owned()).isEmpty();
    stepEnd.countDown();
    group.awaitBalanced(List.of(next), 1);
  }

  @Test
  void revokedPartition_isHandedOnOnlyAfterItsWorkerHasReturned() {
    Node node = joinWithSlowPartitionZero(1);
    Lease revoked = leaseOf(0);
    Node operator = group.outsider();
    CompletableFuture<Lease> next = operator.client.lock(revoked.name()).acquireAsync(TTL);

    group.revoke(revoked.name(), revoked.fencingToken(), RevokeMode.LEASE);
    group.advance(ofSeconds(2));
    assertThat(revoked.isHeld()).isFalse();
    assertThat(next).isNotDone();

    stepEnd.countDown();
    group.advanceUntil(next::isDone, ofSeconds(1));
    var _ = next.join().closeAsync();
    group.awaitBalanced(List.of(node), 1);
  }

  @Test
  void worker_cannotCloseItsLease() {
    group.settled(1, 1);

    assertThatThrownBy(leaseOf(0)::close).isInstanceOf(UnsupportedOperationException.class);
    assertThat(leaseOf(0).isHeld()).isTrue();
  }

  private Node joinWithSlowPartitionZero(int count) {
    Node node =
        group.join(
            count,
            partition -> {
              if (partition.index() == 0) {
                stepEnd.await();
              }
              GroupFixture.IDLE.run(partition);
            });
    group.awaitBalanced(List.of(node), count);
    return node;
  }

  private Lease leaseOf(int index) {
    return group.running.stream()
        .map(Run::partition)
        .filter(partition -> partition.index() == index)
        .findFirst()
        .orElseThrow()
        .lease();
  }
}
