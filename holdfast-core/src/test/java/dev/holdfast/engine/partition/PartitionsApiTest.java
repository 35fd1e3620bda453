package dev.holdfast.engine.partition;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.LockClient;
import dev.holdfast.PartitionGroup;
import dev.holdfast.Partitions;
import dev.holdfast.ReentrantWaitException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The blocking methods and the client's life cycle, in real time. */
class PartitionsApiTest {

  private final String address = "memory://" + UUID.randomUUID();
  private final LockClient client = LockClient.connect(address);
  private final LockClient observer = LockClient.connect(address);
  private final CountDownLatch started = new CountDownLatch(1);

  @AfterEach
  void close() {
    client.close();
    observer.close();
  }

  @Test
  void badArguments_areRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> client.partitions("", 1));
    assertThatIllegalArgumentException().isThrownBy(() -> client.partitions("x".repeat(1017), 1));
    assertThatIllegalArgumentException().isThrownBy(() -> client.partitions("a", 0));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> client.partitions("a", 1025))
        .withMessage("A group has 1 to 1024 partitions, not 1025");
    PartitionGroup largest = client.partitions("x".repeat(1016), 1024);
    assertThatIllegalArgumentException().isThrownBy(() -> largest.stopTimeout(Duration.ZERO));
    assertThatThrownBy(() -> largest.start(null)).isInstanceOf(NullPointerException.class);
    assertThat(client.partitionStatus()).isEmpty();
  }

  @Test
  void start_withAnotherCount_throws() {
    try (Partitions first = client.partitions("a", 2).start(GroupFixture.IDLE)) {
      assertThatIllegalStateException()
          .isThrownBy(() -> observer.partitions("a", 3).start(GroupFixture.IDLE))
          .withMessageStartingWith("Partitions 'a': this member has 3 partitions");
      assertThat(client.partitionStatus()).containsExactly(first.status());
    }
    assertThat(observer.list("*")).isEmpty();
  }

  @Test
  void shutdown_letsTheWorkerFinishItsStep_withOtherLocks() throws Exception {
    CompletableFuture<Boolean> heldInLastStep = new CompletableFuture<>();
    client
        .partitions("a", 1)
        .start(partition -> {
          started.countDown();
          partition.sleep(ofDays(1));
          client
              .lock("nested")
              .run(ofSeconds(5), lease -> heldInLastStep.complete(partition.lease().isHeld()));
        });
    started.await();

    client.shutdown(ofDays(1));

    assertThat(heldInLastStep).isCompletedWithValue(true);
    assertThat(observer.list("*")).isEmpty();
    assertThatThrownBy(() -> client.partitions("a", 1).start(GroupFixture.IDLE))
        .isInstanceOf(ClientClosedException.class);
  }

  @Test
  void endOfTheShutdownTimeout_interruptsTheWorker() throws Exception {
    CountDownLatch ended = new CountDownLatch(1);
    Partitions member =
        client
            .partitions("a", 1)
            .start(partition -> {
              started.countDown();
              try {
                Thread.sleep(Long.MAX_VALUE);
              } finally {
                ended.countDown();
              }
            });
    started.await();

    client.shutdown(Duration.ZERO);

    ended.await();
    member.close();
    assertThat(member.closeAsync()).isCompleted();
    assertThat(member.status().owned()).isEmpty();
  }

  @Test
  void close_interruptsAfterTheStopTimeout_andThenReleases() throws Exception {
    Partitions member =
        client
            .partitions("a", 1)
            .stopTimeout(ofMillis(50))
            .start(partition -> {
              started.countDown();
              Thread.sleep(Long.MAX_VALUE);
            });
    started.await();

    member.close();

    assertThat(observer.list("*")).isEmpty();
  }

  @Test
  void worker_runsOnItsOwnThread_cannotWaitForItsOwnLock_andCanCloseItsMember() throws Exception {
    CompletableFuture<Partitions> member = new CompletableFuture<>();
    List<Thread> threads = new CopyOnWriteArrayList<>();
    InheritableThreadLocal<String> request = new InheritableThreadLocal<>();
    request.set("the starter's");
    member.complete(
        client
            .partitions("a", 1)
            .stopTimeout(ofDays(1))
            .start(partition -> {
              assertThat(request.get()).isNull();
              assertThatThrownBy(client.lock("a/0")::lock)
                  .isInstanceOf(ReentrantWaitException.class);
              member.get(1, TimeUnit.MINUTES).close();
              threads.add(Thread.currentThread());
            }));

    await().until(() -> client.partitionStatus().isEmpty());
    assertThat(threads).singleElement().matches(Thread::isDaemon);
    assertThat(threads.get(0).getName()).isEqualTo("holdfast-partition-a/0");
  }
}
