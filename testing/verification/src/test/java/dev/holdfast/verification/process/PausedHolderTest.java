package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A process that is paused beyond its TTL sees on resuming that its locks are lost, and is notified
 * once per lock. The child's {@code losses} command returns two counts: calls of the client's
 * listener, and calls of a lease's {@code onLost} callback.
 */
@Tag("slow")
class PausedHolderTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void afterThePause_theLossIsKnown_beforeAnyNetworkTraffic() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      RemoteClient a = fixture.process(network, TTL);
      LockClient b = fixture.client(TestTimeouts.LONG);
      long tokenA = Long.parseLong(a.call("t1", "acquire", "handle 5000").get(0));
      a.call("t1", "lock", "owned");

      a.process().pause();
      try (Lease handle = b.lock("handle").acquire(TTL.plus(TestTimeouts.LONG));
          Lease owned = b.lock("owned").acquire(TTL.plus(TestTimeouts.LONG))) {
        assertThat(handle.fencingToken()).isGreaterThan(tokenA);
        network.blackHole();
        a.process().resume();

        assertThat(a.call("t1", "isHeld", "handle").get(0)).isEqualTo("false");
        assertThat(a.call("t1", "isHeld", "owned").get(0)).isEqualTo("false");

        network.heal();
        assertThat(a.call("t1", "unlock", "owned")).startsWith("failed", "LockLostException");
        assertThat(a.call("t1", "close", "handle")).startsWith("failed", "LockLostException");
        await()
            .atMost(TestTimeouts.LONG)
            .untilAsserted(
                () -> assertThat(a.call("t1", "losses", "")).isEqualTo(List.of("2", "1")));
        assertThat(handle.isHeld()).isTrue();
        assertThat(owned.isHeld()).isTrue();
      }
      // The client continues with a new session, and the old loss is not reported again.
      assertThat(Long.parseLong(a.call("t1", "acquire", "handle 20000").get(0)))
          .isGreaterThan(tokenA);
      assertThat(a.call("t1", "losses", "")).isEqualTo(List.of("2", "1"));
    }
  }
}
