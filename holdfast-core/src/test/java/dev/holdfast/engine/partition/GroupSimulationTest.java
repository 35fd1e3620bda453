package dev.holdfast.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Partition;
import dev.holdfast.engine.partition.GroupFixture.Node;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Seeded joins, departures, crashes, pauses and losses. A partition never has two valid leases
 * unless the store has lost data, and the group always ends balanced. {@code -Dseed=7} chooses the
 * first seed, and {@code -Dseeds=1000} runs more.
 */
class GroupSimulationTest {

  private static final int EVENTS = 30;
  private static final int MEMBERS_MAX = 7;

  private final List<Node> members = new ArrayList<>();
  private final Set<Node> paused = new HashSet<>();
  private final Map<Integer, Partition> latest = new ConcurrentHashMap<>();
  private final Set<Long> tokensLostByTheStore = ConcurrentHashMap.newKeySet();
  private final List<String> violations = new CopyOnWriteArrayList<>();

  static LongStream seeds() {
    long first = Long.getLong("seed", 1);
    return LongStream.range(first, first + Long.getLong("seeds", 25));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void group_endsBalanced(long seed) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    int count = List.of(1, 2, 5, 12, 32).get(random.nextInt(5));
    try (GroupFixture group = new GroupFixture(seed)) {
      for (int event = 0; event < EVENTS; event++) {
        cause(group, random, count);
        group.advance(GroupFixture.STEP.multipliedBy(1L << random.nextInt(8)));
      }
      paused.forEach(Node::resume);
      members.add(group.join(count, this::work));

      group.advance(GroupFixture.TTL.multipliedBy(2));
      group.awaitBalanced(members, count);
      int runs = group.runs.size();
      group.advance(GroupFixture.TTL);

      assertThat(group.isBalanced(members, count)).isTrue();
      assertThat(group.runs).as("nothing moves any more").hasSize(runs);
      assertThat(violations).isEmpty();
      assertThat(group.log).noneMatch(record -> record.getLevel().equals(Level.SEVERE));
      assertThat(members).allMatch(node -> node.client.status().waiting().isEmpty());
    }
  }

  private void cause(GroupFixture group, Random random, int count) {
    int event = random.nextInt(10);
    if (members.isEmpty() || (event < 3 && members.size() < MEMBERS_MAX)) {
      members.add(group.join(count, this::work));
      return;
    }
    Node node = members.get(random.nextInt(members.size()));
    switch (event) {
      case 3, 4 -> {
        members.remove(node);
        var _ = node.leave();
      }
      case 5 -> {
        members.remove(node);
        paused.remove(node);
        node.pause(); // It never resumes, as in a crash.
      }
      case 6 -> {
        paused.add(node);
        node.pause();
      }
      case 7 -> {
        noteDataLoss(group);
        node.client.status().sessions().forEach(session -> group.store.endSession(session.id()));
      }
      case 8 -> {
        noteDataLoss(group);
        List<ResourceId> locks = new ArrayList<>(group.store.resources());
        locks.sort((one, other) -> one.name().compareTo(other.name()));
        if (!locks.isEmpty()) {
          group.store.forget(locks.get(random.nextInt(locks.size())));
        }
      }
      default -> {
        paused.forEach(Node::resume);
        paused.clear();
      }
    }
  }

  private void noteDataLoss(GroupFixture group) {
    group.store.resources().stream()
        .flatMap(lock -> group.store.inspect(lock).holders().stream())
        .forEach(holder -> tokensLostByTheStore.add(holder.fencingToken()));
  }

  private void work(Partition partition) throws InterruptedException {
    Partition previous = latest.put(partition.index(), partition);
    if (previous != null
        && previous.lease().isHeld()
        && !tokensLostByTheStore.contains(previous.lease().fencingToken())
        && !tokensLostByTheStore.contains(partition.lease().fencingToken())) {
      violations.add(partition.lease() + " began during " + previous.lease());
    }
    partition.sleep(Duration.ofDays(1));
  }
}
