package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * If a holder's process is killed, another client acquires the lock within the holder's session
 * TTL.
 */
@Tag("slow")
class KilledHolderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void waiterAcquires_whenTheSessionExpires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      LockClient b = fixture.clientThatNeverPolls();
      a.call("t1", "lock", "k");
      var waiter =
          fixture.start(() -> {
            b.lock("k").lock();
            return b.lock("k").isHeldByCurrentThread();
          });
      RedisFixture.awaitQueue(b.lock("k"), 1);

      a.process().kill();
      RedisFixture.assertExpiresWithin(TTL, b.lock("k").inspect());

      assertThat(waiter.result()).isTrue();
    }
  }

  @Test
  void laterRequestAcquires_whenTheSessionExpires() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      LockClient b = fixture.clientThatNeverPolls();
      a.call("t1", "lock", "k");

      a.process().kill();
      RedisFixture.assertExpiresWithin(TTL, b.lock("k").inspect());

      assertThat(b.lock("k").tryLock(TestTimeouts.LONG)).isTrue();
    }
  }
}
