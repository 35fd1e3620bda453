package dev.holdfast.verification.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.Partitions;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.verification.lifecycle.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Two clients start the same group at the same moment, with different counts. The refused one keeps
 * trying, also while the other drains.
 */
@Tag("full")
class TwoCountsTest {

  private static final int GROUPS = 8;
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final long RETRY_MILLIS = 100;
  private static final long LAST_STEP_MILLIS = 2_000;

  @ParameterizedTest
  @EnumSource(names = {"REDIS", "POSTGRESQL", "MARIADB", "MYSQL", "ETCD", "ZOOKEEPER"})
  void twoCounts_runOneAfterTheOther(Store store) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Store.Servers servers = store.start();
        LockClient first = LockClient.connect(servers.uri("ttl=5m"));
        LockClient second = LockClient.connect(servers.uri("ttl=5m"))) {
      List<Race> races = new ArrayList<>();
      List<Future<?>> members = new ArrayList<>();
      for (int group = 0; group < GROUPS; group++) {
        Race race = new Race("group-" + group);
        races.add(race);
        members.add(threads.submit(() -> race.run(first, 2)));
        members.add(threads.submit(() -> race.run(second, 3)));
      }
      for (Future<?> member : members) {
        member.get(WAIT.toSeconds(), TimeUnit.SECONDS);
      }

      for (Race race : races) {
        assertThat(race.events()).isIn("+2+2-2-2+3+3+3-3-3-3", "+3+3+3-3-3-3+2+2-2-2");
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /** One group. Its workers log their count when they begin and end. Thread-safe. */
  private static final class Race {

    private final String group;
    private final CyclicBarrier together = new CyclicBarrier(2);
    private final List<String> events = new CopyOnWriteArrayList<>();

    Race(String group) {
      this.group = group;
    }

    /** Joins as soon as the store allows it, and leaves once all workers have begun. */
    boolean run(LockClient locks, int count) throws Exception {
      together.await(WAIT.toSeconds(), TimeUnit.SECONDS);
      while (true) {
        try (Partitions member = locks.partitions(group, count).start(this::work)) {
          Polling.until(
              WAIT,
              () -> events.stream().filter(("+" + count)::equals).count() == count,
              () -> "all workers of " + member.status());
          return true;
        } catch (IllegalStateException refused) {
          assertThat(refused).hasMessageContaining("the group is running with");
          Thread.sleep(RETRY_MILLIS);
        }
      }
    }

    private void work(Partition partition) throws InterruptedException {
      events.add("+" + partition.count());
      partition.sleep(WAIT);
      // Longer than a member needs to settle, so that one admitted too early would begin.
      Thread.sleep(LAST_STEP_MILLIS);
      events.add("-" + partition.count());
    }

    String events() {
      return String.join("", events);
    }
  }
}
