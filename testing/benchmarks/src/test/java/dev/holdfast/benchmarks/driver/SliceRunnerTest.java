package dev.holdfast.benchmarks.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.benchmarks.NameStrategy;
import dev.holdfast.benchmarks.contestant.Contestant;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.contestant.HoldfastContestant;
import dev.holdfast.benchmarks.contestant.Primitive;
import dev.holdfast.benchmarks.measure.SliceResult;
import dev.holdfast.benchmarks.network.DelayProxy;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("slow")
@Timeout(120)
class SliceRunnerTest {

  @Test
  void asynchronousRelease_completesWithinItsSlice() throws IOException {
    Duration delay = Duration.ofMillis(100);
    try (RedisServer server = RedisServer.builder().start();
        DelayProxy proxy = new DelayProxy();
        LockClient direct = LockClient.connect(HoldfastContestant.address(server.uri()));
        Contestant async = ContestantKind.HOLDFAST_ASYNC.connect(proxy.route(server.uri()))) {
      SliceRunner runner =
          new SliceRunner(
              async, new Workload(Primitive.LOCK, 1, NameStrategy.SINGLE_SHARED, "name", 0, 0));
      runOneCycle(runner);
      proxy.setDelay(delay);

      SliceResult slice = runOneCycle(runner);

      assertThat(direct.lock("name").isLocked()).isFalse();
      assertThat(slice.cycles()).isEqualTo(1);
      assertThat(slice.elapsedNanos()).isGreaterThanOrEqualTo(2 * delay.toNanos());
    }
  }

  private static SliceResult runOneCycle(SliceRunner runner) {
    long now = System.nanoTime();
    return runner.run(/* warmUp= */ false, now, now, /* logHolds= */ false).result();
  }
}
