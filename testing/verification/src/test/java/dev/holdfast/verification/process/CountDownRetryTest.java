package dev.holdfast.verification.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.TestTimeouts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A count-down whose request or reply is lost is retried, and counts once. */
class CountDownRetryTest {

  private static final Duration TTL = Duration.ofSeconds(4);
  private static final String COUNT_DOWNS_KEY = "{hf:0}:dc:n";

  /**
   * Matches the count-down. It is the second Redis command with this key, because {@code
   * countDown()} first reads the latch.
   */
  private static final MessageMatcher COUNT_DOWN =
      MessageMatcher.containing(COUNT_DOWNS_KEY).nth(2);

  enum Fault {
    CUT_BEFORE_THE_REPLY(1),
    REPLY_LOST(1),
    REPLIES_STALLED(1),
    REQUEST_LOST(0),
    REQUESTS_STALLED(0);

    private final int executedBeforeRetry;

    Fault(int executedBeforeRetry) {
      this.executedBeforeRetry = executedBeforeRetry;
    }

    private FaultTrap inject(TcpProxy network) {
      return switch (this) {
        case CUT_BEFORE_THE_REPLY -> network.cutAfter(COUNT_DOWN);
        case REPLY_LOST -> network.dropReply(COUNT_DOWN, AfterDrop.CUT);
        case REPLIES_STALLED -> network.dropReply(COUNT_DOWN, AfterDrop.SILENCE);
        case REQUEST_LOST -> network.dropRequest(COUNT_DOWN, AfterDrop.CUT);
        case REQUESTS_STALLED -> network.dropRequest(COUNT_DOWN, AfterDrop.SILENCE);
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void abortedCountDown_isRetriedOnce_andCountsOnce(Fault fault) throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RawRedis raw = fixture.raw();
      DistributedCountDownLatch directLatch = fixture.client(TTL).countDownLatch("n");
      TcpProxy network = fixture.network();
      DistributedCountDownLatch latch = fixture.client(network, TTL).countDownLatch("n");
      directLatch.trySetCount(3);
      raw.resetStats();

      FaultTrap trap = fault.inject(network);
      latch.countDown();

      // The proxy reports the fault slightly after the client notices it.
      trap.awaitTriggered(TestTimeouts.LONG);
      // Each run of the count-down script calls SISMEMBER once to detect a duplicate, and SADD only
      // if it counts down.
      assertThat(raw.commandStats().get("sismember")).isEqualTo(fault.executedBeforeRetry + 1);
      assertThat(raw.commandStats().get("sadd")).isEqualTo(1);
      assertThat(directLatch.getCount()).isEqualTo(2);
    }
  }

  @Test
  void abortedLastCountDown_opensTheLatch_andDoesNotAffectTheNextRound() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      DistributedCountDownLatch directLatch = fixture.client(TTL).countDownLatch("n");
      TcpProxy network = fixture.network();
      DistributedCountDownLatch latch = fixture.client(network, TTL).countDownLatch("n");
      directLatch.trySetCount(1);

      FaultTrap trap = network.cutAfter(COUNT_DOWN);
      network.refuse();
      var counting =
          fixture.start(() -> {
            latch.countDown();
            return true;
          });
      trap.awaitTriggered(TestTimeouts.LONG);
      assertThat(directLatch.await(TestTimeouts.LONG)).isTrue();
      assertThat(directLatch.trySetCount(1)).isTrue();
      network.restore();

      assertThat(counting.result()).isTrue();
      assertThat(directLatch.getCount()).isEqualTo(1);
    }
  }
}
