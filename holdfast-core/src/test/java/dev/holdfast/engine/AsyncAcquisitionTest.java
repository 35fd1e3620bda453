package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the thread on which the future of an asynchronous acquisition completes. */
class AsyncAcquisitionTest {

  private static final String ADDRESS = "memory://AsyncAcquisitionTest";
  private static final Duration SHORT_WAIT = Duration.ofMillis(100);

  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(task -> new Thread(task, "application-executor"));
  private final TimerThread timer = new TimerThread("slow-store");
  private final LockClient client =
      LockClient.builder(ADDRESS)
          .callbackExecutor(executor)
          .time(new SystemTime(), this::scheduleWithLatency)
          .connect();
  private final LockClient otherClient = LockClient.connect(ADDRESS);

  /** Simulates network latency, so that a response never arrives before its caller waits for it. */
  private Scheduler.Timer scheduleWithLatency(Runnable task, long delayNanos) {
    return timer.schedule(task, delayNanos + TimeUnit.MILLISECONDS.toNanos(20));
  }

  @AfterEach
  void close() {
    client.close();
    otherClient.close();
    timer.close();
    executor.shutdownNow();
  }

  @Test
  void granted_dependentActionsRunOnTheCallbackExecutor() throws Exception {
    Lease otherLease = otherClient.lock("a").acquire();
    CompletableFuture<String> threadName =
        client
            .lock("a")
            .acquireAsync()
            .thenApply(lease -> {
              lease.close();
              return Thread.currentThread().getName();
            });

    otherLease.close();

    assertThat(threadName.get(10, TimeUnit.SECONDS)).isEqualTo("application-executor");
  }

  @Test
  void notAcquired_dependentActionsRunOnTheCallbackExecutor() throws Exception {
    Lease otherLease = otherClient.lock("a").acquire();
    CompletableFuture<String> threadName =
        client
            .lock("a")
            .acquireAsync(SHORT_WAIT)
            .handle((lease, failure) -> Thread.currentThread().getName());

    assertThat(threadName.get(10, TimeUnit.SECONDS)).isEqualTo("application-executor");
    otherLease.close();
  }

  @Test
  void notAcquired_throwsLockNotAcquiredException() throws Exception {
    Lease otherLease = otherClient.lock("a").acquire();
    CompletableFuture<Lease> refused = client.lock("a").acquireAsync(SHORT_WAIT);

    assertThatThrownBy(() -> refused.get(10, TimeUnit.SECONDS))
        .hasCauseInstanceOf(LockNotAcquiredException.class)
        .hasMessageContaining("held by holdfast");
    otherLease.close();
  }
}
