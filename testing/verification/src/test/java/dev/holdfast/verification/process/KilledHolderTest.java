package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Slack;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A holder that is killed is replaced within its TTL. */
@Tag("slow")
class KilledHolderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void waiterIsIn_whenTheSessionExpires() throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient a = scene.process(TTL);
      LockClient b = scene.clientThatNeverPolls();
      a.call("t1", "lock", "k");
      var waiter =
          scene.start(
              () -> {
                b.lock("k").lock();
                return b.lock("k").isHeldByCurrentThread();
              });
      Scene.awaitQueue(b.lock("k"), 1);

      a.process().kill();
      Scene.assertExpiresWithin(TTL, b.lock("k").inspect());

      assertThat(waiter.result()).isTrue();
    }
  }

  @Test
  void newcomerIsIn_whenTheSessionExpires() throws Exception {
    try (Scene scene = Scene.set()) {
      RemoteClient a = scene.process(TTL);
      LockClient b = scene.clientThatNeverPolls();
      a.call("t1", "lock", "k");

      a.process().kill();
      Scene.assertExpiresWithin(TTL, b.lock("k").inspect());

      assertThat(b.lock("k").tryLock(Slack.LONG)).isTrue();
    }
  }
}
