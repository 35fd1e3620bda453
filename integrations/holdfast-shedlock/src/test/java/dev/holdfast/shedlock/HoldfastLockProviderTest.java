package dev.holdfast.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.LockClient;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Covers what ShedLock's own tests do not: locks that outlive their client, name prefixes, and jobs
 * that hang or change their lock duration.
 */
class HoldfastLockProviderTest {

  private static final Duration SHORT = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofMinutes(5);

  private final String uri = "memory://provider-" + UUID.randomUUID();
  private final LockClient client = LockClient.connect(uri);
  private final LockClient otherClient = LockClient.connect(uri);
  private final LockProvider provider = new HoldfastLockProvider(client);

  @AfterEach
  void disconnect() {
    client.close();
    otherClient.close();
  }

  private static LockConfiguration job(Duration atMost, Duration atLeast) {
    return new LockConfiguration(ClockProvider.now(), "report", atMost, atLeast);
  }

  @Test
  void lockAtLeastFor_outlivesEveryClient() throws Exception {
    provider.lock(job(LONG, LONG)).orElseThrow().unlock();

    assertThat(otherClient.lock("report").tryAcquire(SHORT)).isEmpty();
    client.close();
    otherClient.close();
    try (LockClient restarted = LockClient.connect(uri)) {
      assertThat(new HoldfastLockProvider(restarted).lock(job(LONG, LONG))).isEmpty();
    }
  }

  @Test
  void lockAtLeastFor_countsFromCreatedAt() {
    Instant createdAt = ClockProvider.now().minus(LONG.minusMinutes(1));

    provider.lock(new LockConfiguration(createdAt, "report", LONG, LONG)).orElseThrow().unlock();

    assertThat(otherClient.lock("report").remaining())
        .isPositive()
        .isLessThanOrEqualTo(Duration.ofMinutes(1));
  }

  @Test
  void lockAtLeastFor_alreadyElapsed_doesNotDelayRelease() {
    LockConfiguration late =
        new LockConfiguration(
            ClockProvider.now().minus(LONG), "report", LONG.multipliedBy(2), LONG);

    provider.lock(late).orElseThrow().unlock();

    assertThat(otherClient.lock("report").isLocked()).isFalse();
  }

  @Test
  void extend_replacesLockAtLeastFor() {
    provider.lock(job(LONG, LONG)).orElseThrow().extend(LONG, Duration.ZERO).orElseThrow().unlock();
    provider.lock(job(LONG, Duration.ZERO)).orElseThrow().extend(LONG, LONG).orElseThrow().unlock();
    client.close();
    assertThat(otherClient.lock("report").isLocked()).isTrue();
  }

  @Test
  void hungJob_losesItsLock_andUnlockDoesNotThrow() throws Exception {
    SimpleLock lock = provider.lock(job(SHORT, Duration.ZERO)).orElseThrow();

    assertThat(otherClient.lock("report").tryAcquire(TIMEOUT)).isPresent();
    lock.unlock();
    assertThat(provider.lock(job(SHORT, Duration.ZERO))).isEmpty();
  }

  @Test
  void jobInAnExecutor_canChangeItsLockDuration() {
    DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider);
    Runnable job =
        () -> {
          assertThat(otherClient.lock("report").isLocked()).isTrue();
          LockExtender.extendActiveLock(SHORT, Duration.ZERO);
          await().atMost(TIMEOUT).until(() -> !otherClient.lock("report").isLocked());
        };

    executor.executeWithLock(job, job(LONG, Duration.ZERO));
  }

  @Test
  void prefix_separatesApplications() {
    LockProvider orders = new HoldfastLockProvider(client, "orders");
    SimpleLock lock = orders.lock(job(LONG, Duration.ZERO)).orElseThrow();

    assertThat(otherClient.lock("orders:report").isLocked()).isTrue();
    assertThat(otherClient.lock("report").isLocked()).isFalse();
    lock.unlock();
  }

  @Test
  void interruptedThread_doesNotAcquire() {
    Thread.currentThread().interrupt();

    assertThat(provider.lock(job(LONG, LONG))).isEmpty();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(otherClient.lock("report").isLocked()).isFalse();
  }

  @Test
  void closedClient_throwsToTheScheduler() {
    client.close();

    assertThatThrownBy(() -> provider.lock(job(LONG, LONG)))
        .isInstanceOf(ClientClosedException.class);
  }
}
