package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.engine.session.ManualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a client publishes about its holds and waits, in virtual time. */
class ActivityReportTest {
  private static final Duration WAIT = Duration.ofHours(1);

  private final ManualTime time = new ManualTime();
  private final String uri = "memory://" + UUID.randomUUID();
  private final LockClient client = time.configure(LockClient.builder(uri)).connect();
  private final LockClient other = time.configure(LockClient.builder(uri)).connect();

  @AfterEach
  void close() {
    time.run(() -> client.shutdown(Duration.ZERO));
    time.run(() -> other.shutdown(Duration.ZERO));
  }

  private List<String> reportsAfter(int seconds) {
    time.advance(Duration.ofSeconds(seconds));
    return time.get(
        ((HoldfastClient) client).context().store().readActivity(10).toCompletableFuture());
  }

  @Test
  void holdAndWaitThatTheStoreDescribes_areNotReported() {
    time.get(client.lock("a").acquireAsync(WAIT));
    var _ = other.lock("a").acquireAsync(WAIT);

    assertThat(reportsAfter(10)).isEmpty();
  }

  @Test
  void localWaiter_isReportedOnceItIsOld_andRemovedWhenItEnds() {
    time.get(client.lock("a").acquireAsync(WAIT));
    CompletableFuture<Lease> waiting = client.lock("a").acquireAsync(WAIT);

    assertThat(reportsAfter(1)).isEmpty();
    assertThat(reportsAfter(30)).singleElement().asString().contains("version=0 ", "wait=a tid=0 ");
    waiting.cancel(false);
    assertThat(reportsAfter(1)).isEmpty();
  }

  @Test
  void manyContendedLocks_giveABoundedReport() {
    for (int i = 0; i < 2_000; i++) {
      var _ = client.lock("n" + i / 2).acquireAsync(WAIT);
    }

    assertThat(reportsAfter(5))
        .singleElement()
        .asString()
        .hasSizeBetween(15_000, 16_500)
        .endsWith("truncated=1\n");
  }

  @Test
  void crowdOfOlderBlockedHolders_doesNotDisplaceOneWhoseLockIsWanted() {
    time.get(other.lock("z").acquireAsync(WAIT));
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i <= 200; i++) {
      threads.add(holdAndWait(List.of("cart" + i), "z", i + 1));
    }
    var _ = other.lock("cart200").acquireAsync(WAIT);

    assertThat(reportsAfter(5))
        .singleElement()
        .asString()
        .contains("hold=cart200 ", "sharers=201", "truncated=1");
    threads.forEach(Thread::interrupt);
  }

  @Test
  void blockedHolderOfTooManyLocks_marksTheReportAsTruncated() {
    time.get(other.lock("z").acquireAsync(WAIT));
    Thread blocked = holdAndWait(IntStream.range(0, 65).mapToObj(i -> "n" + i).toList(), "z", 1);

    assertThat(reportsAfter(5)).singleElement().asString().endsWith("truncated=1\n");
    blocked.interrupt();
  }

  @Test
  void tooManyWaitersOfOneLock_markTheReportAsTruncated() {
    for (int i = 0; i < 1_100; i++) {
      var _ = client.lock("a").acquireAsync(WAIT);
    }

    assertThat(reportsAfter(5)).singleElement().asString().endsWith("truncated=1\n");
  }

  @Test
  void blockedHolderAmongManyLocks_isFoundAcrossSlices() {
    for (int i = 0; i < 30_000; i++) {
      time.get(client.lock("n" + i).acquireAsync(WAIT));
    }
    Thread blocked = holdAndWait(List.of("a"), "n7", 1);

    assertThat(reportsAfter(20))
        .singleElement()
        .asString()
        .contains("hold=a tid=" + blocked.threadId(), "wait=n7 tid=" + blocked.threadId())
        .hasLineCount(3);
    blocked.interrupt();
  }

  private Thread holdAndWait(List<String> held, String awaited, int waiters) {
    DistributedLock[] locks =
        Stream.concat(held.stream(), Stream.of(awaited))
            .map(client::lock)
            .toArray(DistributedLock[]::new);
    Thread blocked =
        new Thread(() -> {
          try {
            client.multiLock(locks).lockInterruptibly();
          } catch (InterruptedException expected) {
            Thread.currentThread().interrupt();
          }
        });
    blocked.start();
    while (client.status().waiting().stream()
            .noneMatch(it -> it.name().equals(awaited) && it.waiters() == waiters)
        || blocked.getState() != Thread.State.WAITING) {
      time.runDueTasks();
    }
    return blocked;
  }
}
