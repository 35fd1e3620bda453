package dev.holdfast.store.support;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PauseWaitTest {

  private long seconds;
  private final PauseWait wait = new PauseWait(() -> SECONDS.toNanos(seconds), () -> false);

  private static StoreUnavailableException pausedUntil(long end) {
    return new StoreUnavailableException(
        "paused", "job", "redis", new GrantsPausedException(0, SECONDS.toNanos(end)));
  }

  @Test
  void endlessPause_isRepeatedForAMinuteAfterItsFirstEnd() {
    assertThat(wait.repeats(pausedUntil(30))).isTrue();
    seconds = 89;
    assertThat(wait.repeats(pausedUntil(120))).isTrue();
    seconds = 90;
    assertThat(wait.repeats(pausedUntil(120))).isFalse();
  }

  @Test
  void outage_endsTheWait() {
    var outage = new StoreUnavailableException("down", "job", "redis", null);
    assertThat(wait.repeats(outage)).isFalse();
    assertThat(wait.repeats(pausedUntil(30))).isTrue();

    assertThat(wait.repeats(outage)).isFalse();
  }

  @Test
  void cancellation_withdrawsTheAttempt() {
    var attempt = new CompletableFuture<Lease>();
    wait.acquireAsync(() -> attempt).cancel(true);
    assertThat(attempt).isCancelled();
  }

  @Test
  void grantThatRacesWithCancellation_leavesNoMinimumHold() throws InterruptedException {
    try (LockClient client = LockClient.connect("memory://PauseWaitTest")) {
      Lease lease = client.lock("job").atLeast(Duration.ofHours(1)).acquire();
      wait.acquireAsync(CompletableFuture::new).cancel(true);
      assertThat(wait.acquireAsync(() -> CompletableFuture.completedFuture(lease))).isCancelled();
      assertThat(client.lock("job").isLocked()).isFalse();
    }
  }
}
