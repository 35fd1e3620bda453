package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.chaos.worker.GuardedCounter;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A holder's process is paused until its lock expires. A counter that checks fencing tokens then
 * rejects its late write, and keeps the next holder's write.
 */
@Tag("slow")
class PausedWriterTest {

  private static final Duration TTL = Duration.ofSeconds(4);

  @Test
  void pausedBetweenReadAndWrite_theWriteIsRejected() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      RemoteClient a = fixture.process(network, TTL);
      LockClient b = fixture.client(TestTimeouts.LONG);
      GuardedCounter counter =
          fixture.add(new GuardedCounter(fixture.server().host(), fixture.server().port()));
      long tokenA = Long.parseLong(a.call("t1", "acquire", "k 5000").get(0));
      long readByA = counter.read("k", tokenA);

      a.process().pause();
      long tokenB;
      try (Lease leaseB = b.lock("k").acquire(TTL.plus(TestTimeouts.LONG))) {
        tokenB = leaseB.fencingToken();
        assertThat(counter.write("k", tokenB, counter.read("k", tokenB) + 10)).isTrue();
      }
      network.blackHole();
      a.process().resume();

      assertThat(a.call("t1", "isHeld", "k").get(0)).isEqualTo("false");
      assertThat(counter.write("k", tokenA, readByA + 1)).isFalse();
      assertThat(counter.value("k")).isEqualTo(10);
      assertThat(tokenB).isGreaterThan(tokenA);
    }
  }
}
