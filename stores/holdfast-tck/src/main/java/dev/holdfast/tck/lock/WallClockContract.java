package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A client with a wrong wall clock cannot steal a lock, and does not lose its own lock when that
 * clock jumps (a clock step).
 */
@ExtendWith(ContractExtension.class)
final class WallClockContract {

  private final ContractFixture fixture;
  private final AtomicLong offsetMillis = new AtomicLong();

  WallClockContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  private LockClient skewedClient(TimerThread timer) {
    SystemTime system = new SystemTime();
    TimeSource skewed =
        new TimeSource() {
          @Override
          public long nanos() {
            return system.nanos();
          }

          @Override
          public long wallMillis() {
            return system.wallMillis() + offsetMillis.get();
          }
        };
    return fixture.client(options -> options.time(skewed, timer));
  }

  @Test
  void clientWithASkewedClock_cannotStealTheLock() throws Exception {
    DistributedLock holder = fixture.client().lock(fixture.name());
    try (TimerThread timer = new TimerThread("holdfast-timer-ahead")) {
      assertThat(holder.tryLock(Duration.ZERO, Duration.ofSeconds(60))).isTrue();
      for (int minutes : new int[] {3, -3}) {
        offsetMillis.set(TimeUnit.MINUTES.toMillis(minutes));
        try (LockClient client = skewedClient(timer)) {
          assertThat(client.lock(fixture.name()).tryLock()).isFalse();
        }
      }
      holder.unlock();
    }
  }

  @Test
  void wallClockJumpsByAnHour_leaseIsKept() throws Exception {
    try (TimerThread timer = new TimerThread("holdfast-timer-stepped");
        LockClient client = skewedClient(timer)) {
      Lease lease = client.lock(fixture.name()).acquire(Duration.ofSeconds(10));
      AtomicInteger notifications = new AtomicInteger();
      lease.onLost(notifications::incrementAndGet);
      for (int hours : new int[] {1, 0, -1}) {
        offsetMillis.set(TimeUnit.HOURS.toMillis(hours));
        await("a renewal to confirm the lease after the clock step").until(lease::isHeld);
      }
      assertThat(notifications).hasValue(0);
      lease.close();
    }
  }
}
