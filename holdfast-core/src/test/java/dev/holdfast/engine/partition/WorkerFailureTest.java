package dev.holdfast.engine.partition;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.PartitionWorker;
import dev.holdfast.engine.partition.GroupFixture.Node;
import dev.holdfast.engine.partition.GroupFixture.Run;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Workers that throw, return early or lose their leases. */
class WorkerFailureTest {

  private final GroupFixture group = new GroupFixture(1);
  private final AtomicBoolean broken = new AtomicBoolean(true);

  @AfterEach
  void close() {
    group.close();
  }

  private PartitionWorker failingAt(IntPredicate partitions) {
    return partition -> {
      if (broken.get() && partitions.test(partition.index())) {
        throw new AssertionError("planned");
      }
      GroupFixture.IDLE.run(partition);
    };
  }

  @Test
  void workerThatThrows_isRestartedWithBackoff_andANewLease() {
    Node node = group.join(1, failingAt(index -> true));
    group.advance(ofSeconds(40));

    List<Duration> delays =
        IntStream.range(1, group.runs.size())
            .mapToObj(i -> group.runs.get(i).startNanos() - group.runs.get(i - 1).startNanos())
            .map(Duration::ofNanos)
            .toList();
    assertThat(delays.get(0)).isBetween(Duration.ofMillis(100), Duration.ofMillis(300));
    assertThat(delays.subList(5, delays.size()))
        .isNotEmpty()
        .allSatisfy(it -> assertThat(it).isBetween(ofSeconds(2), Duration.ofMillis(5100)));
    assertThat(group.runs.stream().map(run -> run.partition().lease().fencingToken()).toList())
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(group.log.get(0).getMessage()).endsWith("the worker of partition 0 has failed");
    assertThat(group.log.get(0).getThrown()).hasMessage("planned");
    assertThat(group.warnings("member")).isEmpty();
    assertThat(node.member.status().failing()).containsExactly(0);

    broken.set(false);
    group.advance(ofMinutes(1));
    assertThat(node.owned()).containsExactly(0);
    assertThat(node.member.status().failing()).isEmpty();
  }

  @Test
  void workerThatReturnsEarly_isCalledEverySecond_withTheSameLease() {
    Node node = group.join(1, partition -> Thread.currentThread().interrupt());
    group.advanceUntil(() -> !group.runs.isEmpty(), ofSeconds(5));
    group.advance(Duration.ofMillis(5500));

    assertThat(group.runs).hasSize(6);
    assertThat(group.runs.stream().map(run -> run.partition().lease()).distinct()).hasSize(1);
    assertThat(node.member.status().failing()).isEmpty();
    assertThat(group.log).isEmpty();
  }

  @Test
  void emptiedStore_isRecoveredFrom_andNoWorkerCountsAsFailing() {
    PartitionWorker fenced =
        partition -> {
          GroupFixture.IDLE.run(partition);
          partition.lease().requireRemaining(Duration.ZERO);
        };
    List<Node> nodes = List.of(group.join(6, fenced), group.join(6, fenced));
    group.awaitBalanced(nodes, 6);

    group.store.sessions().forEach(group.store::endSession);
    group.advanceUntil(() -> group.runs.size() >= 12, ofSeconds(30));
    group.awaitBalanced(nodes, 6);

    assertThat(group.warnings("worker")).isEmpty();
    assertThat(nodes).allMatch(node -> node.member.status().failing().isEmpty());
  }

  @Test
  void memberWhoseWorkersAllFail_givesUpItsShare_forLongerEachTime() {
    Node healthy = group.join(4);
    Node failing = group.join(4, failingAt(index -> true));

    for (int seconds : List.of(30, 60)) {
      group.advanceUntil(() -> healthy.owned().size() == 4, ofSeconds(25));
      assertThat(failing.member.status().failing()).hasSize(2);
      assertThat(group.advanceUntil(() -> healthy.owned().size() == 2, ofMinutes(2)))
          .isBetween(ofSeconds(seconds - 1), ofSeconds(seconds + 3));
    }
    assertThat(group.warnings("member")).hasSize(2).allMatch(it -> it.contains("keep failing"));

    broken.set(false);
    group.awaitBalanced(List.of(healthy, failing), 4);
  }

  @Test
  void memberThatHasJustRecovered_keepsItsShare_whenAnotherJoins() {
    Node recovered = group.join(4, failingAt(index -> true));
    group.advance(ofSeconds(20));
    broken.set(false);
    group.advance(ofSeconds(6));

    Node other = group.join(4);
    group.advance(ofSeconds(10));

    assertThat(group.isBalanced(List.of(recovered, other), 4)).isTrue();
    assertThat(group.warnings("member")).isEmpty();
  }

  @Test
  void onePartitionThatAlwaysFails_disturbsNoOther() {
    group.join(4, failingAt(index -> index == 0));
    group.join(4, failingAt(index -> index == 0));
    group.advance(ofMinutes(1));

    assertThat(group.runs.stream().filter(run -> run.partition().index() != 0)).hasSize(3);
    assertThat(group.runs.stream().filter(run -> run.partition().index() == 0).map(Run::node))
        .hasSizeGreaterThan(10);
    assertThat(group.warnings("member")).isEmpty();
  }

  @Test
  void faultThatAllMembersHave_leavesHalfOfThemWorking() {
    List<Node> nodes =
        Stream.generate(() -> group.join(12, failingAt(index -> true))).limit(4).toList();
    group.advance(ofSeconds(3));
    Set<Integer> sharing = new HashSet<>();
    for (int step = 0; step < 400; step++) {
      group.advance(Duration.ofMillis(250));
      nodes.forEach(node -> sharing.add(node.member.status().members()));
    }
    assertThat(sharing).contains(2, 4).isSubsetOf(2, 3, 4);

    broken.set(false);
    group.advanceUntil(() -> group.isBalanced(nodes, 12), ofMinutes(5));
  }
}
