package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.redis.script.Script;
import dev.holdfast.testing.proxy.HeldRequest;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.ProxiedRequest;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.BackgroundTask;
import dev.holdfast.verification.scenario.RedisFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A slow or unanswered renewal is retried before the session expires in the store, and other locks
 * remain usable.
 */
@Tag("slow")
class SlowRenewalTest {

  private static final Duration TTL = Duration.ofSeconds(9);

  /**
   * How long the proxy withholds a renewal. The first delay is below the command timeout of 2 s.
   * The second forces a reconnect, and the lock would expire unless the renewal is retried.
   */
  private static final List<Duration> DELAYS =
      List.of(Duration.ofMillis(1_500), TTL.multipliedBy(3).dividedBy(4));

  private static final Duration SAMPLING_INTERVAL = Duration.ofMillis(100);

  private static final String RENEWAL_SCRIPT_SHA =
      Script.ALL.stream()
          .filter(script -> script.file().startsWith("extend-session"))
          .findAny()
          .orElseThrow()
          .digest();

  private final AtomicBoolean stop = new AtomicBoolean();
  private final AtomicInteger otherAcquisitions = new AtomicInteger();

  @Test
  void oneDelayedRenewalPerPeriod_keepsTheLock() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient a = fixture.client(network, TTL);
      LockClient observer = fixture.client(Duration.ofSeconds(30));
      try (Lease held = a.lock("long").acquire(Duration.ofSeconds(10))) {
        BackgroundTask<Duration> minimumRemainingTask =
            fixture.start(() -> minimumRemaining(observer.lock("long"), held));
        BackgroundTask<Boolean> otherLocksTask = fixture.start(() -> cycleOtherLocks(a));
        for (Duration delay : DELAYS) {
          int before = otherAcquisitions.get();
          HeldRequest renewal =
              network.hold(new MessageMatcher(1, SlowRenewalTest::isRenewal, "renewal"));
          renewal.awaitIntercepted(TTL);
          RedisFixture.sleep(delay);
          renewal.release();
          assertThat(held.isHeld()).isTrue();
          await("another lock to be acquired")
              .atMost(TTL)
              .until(() -> otherAcquisitions.get() > before);
        }
        stop.set(true);
        assertThat(otherLocksTask.result()).isTrue();
        assertThat(minimumRemainingTask.result())
            .as("minimum remaining time in the store")
            .isPositive();
      }
    }
  }

  private static boolean isRenewal(ProxiedRequest request) {
    return request.name().equals("EVALSHA") && request.args().get(1).equals(RENEWAL_SCRIPT_SHA);
  }

  /** Samples the holder's remaining time in the store until the test stops. */
  private Duration minimumRemaining(DistributedLock observed, Lease held) {
    Duration minimum = TTL;
    while (!stop.get()) {
      List<LockView.Holder> holders = observed.inspect().holders();
      assertThat(holders).hasSize(1);
      assertThat(holders.get(0).fencingToken()).isEqualTo(held.fencingToken());
      Duration remaining = holders.get(0).remaining();
      minimum = remaining.compareTo(minimum) < 0 ? remaining : minimum;
      RedisFixture.sleep(SAMPLING_INTERVAL);
    }
    System.out.println("minimum remaining: " + minimum);
    return minimum;
  }

  private boolean cycleOtherLocks(LockClient client) throws InterruptedException {
    for (int i = 0; !stop.get(); i = (i + 1) % 50) {
      try {
        client
            .lock("short-" + i)
            .run(Duration.ofSeconds(5), lease -> otherAcquisitions.incrementAndGet());
      } catch (HoldfastException | IllegalMonitorStateException expected) {
        // The delayed renewal blocks the connection, so these calls can fail.
      }
    }
    return true;
  }
}
