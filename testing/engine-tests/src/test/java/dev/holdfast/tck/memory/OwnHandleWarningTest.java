package dev.holdfast.tck.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A handle (a {@code Lease} from {@code acquire}) is not reentrant, so a thread that requests the
 * same lock again waits for itself. Because another thread may close the handle, a warning is
 * logged only if the wait times out or is unbounded.
 */
class OwnHandleWarningTest {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(20);

  @RegisterExtension
  final LogCapture log = LogCapture.inEachTest("dev.holdfast.engine.lock.ThreadOwnership");

  private final LockClient client = LockClient.connect("memory:");
  private final DistributedLock lock = client.lock("x");

  @AfterEach
  void close() {
    client.close();
  }

  private int waiters() {
    return client.status().waiting().stream().mapToInt(it -> it.waiters()).sum();
  }

  @Test
  void handleClosedByAnotherThread_logsNoWarning() throws Exception {
    Lease first = lock.acquire(LONG);
    CompletableFuture<Void> closing =
        CompletableFuture.runAsync(
            () -> {
              await().atMost(LONG).until(() -> waiters() == 1);
              first.close();
            },
            task -> new Thread(task).start());

    lock.acquire(LONG).close();

    assertThat(closing).succeedsWithin(LONG);
    try (Lease _ = lock.tryAcquire(Duration.ZERO).orElseThrow()) {
      assertThat(lock.tryAcquire(Duration.ZERO)).isEmpty();
    }
    assertThat(log.messages()).isEmpty();
  }

  @Test
  void timeout_logsAWarning() throws Exception {
    try (Lease ownLease = lock.acquire(LONG)) {
      assertThat(lock.tryAcquire(SHORT)).isEmpty();
      assertThat(log.messages()).singleElement().asString().contains("'x'", "its own handle");

      assertThat(client.multiLock(lock, client.lock("y")).tryLock(SHORT)).isFalse();
      assertThat(log.messages()).hasSize(2);
      assertThat(ownLease.isHeld()).isTrue();
    }
  }

  @Test
  void unboundedWait_logsAWarningAtTheStart() {
    CompletableFuture<Lease> ownLease = new CompletableFuture<>();
    CompletableFuture<Boolean> entered = new CompletableFuture<>();
    Thread thread =
        new Thread(() -> {
          ownLease.complete(lock.acquireAsync(LONG).join());
          lock.lock();
          try {
            entered.complete(lock.isHeldByCurrentThread());
          } finally {
            lock.unlock();
          }
        });
    thread.start();
    await().atMost(LONG).until(() -> log.messages().size() == 1);
    ownLease.join().close();
    assertThat(entered).succeedsWithin(LONG).isEqualTo(true);
  }
}
