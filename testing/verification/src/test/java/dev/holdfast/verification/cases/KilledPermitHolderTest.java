package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The permits of a killed process become available within its TTL. */
@Tag("slow")
class KilledPermitHolderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void waiterAcquiresAllPermits_whenTheSessionExpires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      DistributedSemaphore semaphore = fixture.clientThatNeverPolls().semaphore("s");
      semaphore.trySetPermits(3);
      assertThat(a.call("t1", "permits", "s 2").get(0)).isEqualTo("2");
      assertThat(a.call("t2", "permits", "s 1").get(0)).isEqualTo("1");
      assertThat(semaphore.tryAcquire()).isEmpty();

      a.process().kill();
      RedisFixture.assertExpiresWithin(TTL, semaphore.inspect());

      assertThat(semaphore.tryAcquire(3, TestTimeouts.LONG)).isPresent();
    }
  }
}
