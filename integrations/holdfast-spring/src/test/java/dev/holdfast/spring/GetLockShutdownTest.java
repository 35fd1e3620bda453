package dev.holdfast.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spring.shutdown.GuardedCalls;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Shutdown waits for a lock of {@code getLock} as for a running call. */
@SuppressWarnings("LockNotBeforeTry") // One lock is never unlocked.
class GetLockShutdownTest {
  static class Settings {
    @Bean
    static LockedSettings settings() {
      Duration hour = Duration.ofHours(1);
      return new LockedSettings("", hour, LockedSettings.DEFAULT_ORDER, true, hour);
    }
  }

  @AutoClose
  private final ConfigurableApplicationContext context =
      TestApplication.start("memory://" + UUID.randomUUID(), Settings.class);

  private final HoldfastTemplate holdfast = context.getBean(HoldfastTemplate.class);
  private final Thread closer = new Thread(context::close);

  @Test
  void shutdown_waitsForTheUnlock_andStillGrantsLocks() {
    holdfast.getLock("a").lock();
    closer.start();
    await().until(() -> !context.getBean(GuardedCalls.class).isRunning());

    assertThat(holdfast.lock("b").tryRun(() -> {})).isTrue();
    assertThat(holdfast.getLock("a").isHeldByCurrentThread()).isTrue();
    assertThat(closer.isAlive()).isTrue();

    holdfast.getLock("a").unlock();
    await().until(() -> !closer.isAlive());
  }

  @Test
  void shutdown_doesNotWaitForAnExpiredLock() {
    holdfast.getLock("a").lock(50, MILLISECONDS);
    closer.start();

    await().until(() -> !closer.isAlive());
  }
}
