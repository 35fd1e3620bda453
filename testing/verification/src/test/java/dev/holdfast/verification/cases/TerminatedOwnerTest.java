package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * If a thread ends without unlocking, its lock stays held and a warning is logged. Closing the
 * client releases the lock.
 */
@Tag("slow")
class TerminatedOwnerTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void threadEndedWithoutUnlocking_isLogged_andCloseReleasesItsLock() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(TTL);
      LockClient b = fixture.client(Duration.ofSeconds(30));
      a.call("t1", "abandon", "k");

      String warning =
          a.process()
              .awaitError(line -> line.contains("ended without unlocking"), TestTimeouts.LONG);
      assertThat(warning).contains("abandoning-owner", "'k'");
      assertThat(b.lock("k").tryLock()).isFalse();

      a.call("t1", "closeClient", "-");
      assertThat(b.lock("k").tryLock()).isTrue();
    }
  }
}
