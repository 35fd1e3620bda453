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
import dev.holdfast.testing.proxy.Match;
import dev.holdfast.testing.proxy.Request;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.Scene;
import dev.holdfast.verification.scenario.Task;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * C005: a renewal that is slow or without an answer is repeated in time, so that the store never
 * sees the holder's time run out; and the locks of other names go on.
 */
@Tag("slow")
class C005_slowRenewalTest {

  private static final Duration TTL = Duration.ofSeconds(9);

  /**
   * One below the command time-out, which is 2 s here, and one for which the connection is left:
   * the lock would not outlast it without another renewal.
   */
  private static final List<Duration> DELAYS =
      List.of(Duration.ofMillis(1_500), TTL.multipliedBy(3).dividedBy(4));

  private static final Duration SAMPLING = Duration.ofMillis(100);

  /** The digest of the script that a renewal calls. */
  private static final String EXTENDS =
      Script.ALL.stream()
          .filter(script -> script.file().startsWith("extend-session"))
          .findAny()
          .orElseThrow()
          .digest();

  private final AtomicBoolean over = new AtomicBoolean();
  private final AtomicInteger cycles = new AtomicInteger();

  @Test
  void oneRenewalPerPeriodIsHeldUp_theLockLives() throws Exception {
    try (Scene scene = Scene.set()) {
      TcpProxy network = scene.network();
      LockClient a = scene.client(network, TTL);
      LockClient observer = scene.client(Duration.ofSeconds(30));
      try (Lease held = a.lock("long").acquire(Duration.ofSeconds(10))) {
        Task<Duration> shortest = scene.start(() -> leastRemaining(observer.lock("long"), held));
        Task<Boolean> others = scene.start(() -> cycle(a));
        for (Duration delay : DELAYS) {
          int before = cycles.get();
          HeldRequest renewal = network.hold(new Match(1, C005_slowRenewalTest::renews, "renewal"));
          renewal.awaitCaught(TTL);
          Scene.pass(delay);
          renewal.release();
          assertThat(held.isHeld()).isTrue();
          await("locks of other names").atMost(TTL).until(() -> cycles.get() > before);
        }
        over.set(true);
        assertThat(others.result()).isTrue();
        assertThat(shortest.result()).as("least time that the store had for it").isPositive();
      }
    }
  }

  private static boolean renews(Request request) {
    return request.name().equals("EVALSHA") && request.words().get(1).equals(EXTENDS);
  }

  /** Watches the holder in the store until the end. */
  private Duration leastRemaining(DistributedLock seen, Lease held) {
    Duration least = TTL;
    while (!over.get()) {
      List<LockView.Holder> holders = seen.inspect().holders();
      assertThat(holders).hasSize(1);
      assertThat(holders.get(0).fencingToken()).isEqualTo(held.fencingToken());
      Duration now = holders.get(0).remaining();
      least = now.compareTo(least) < 0 ? now : least;
      Scene.pass(SAMPLING);
    }
    System.out.println("least remaining: " + least);
    return least;
  }

  private boolean cycle(LockClient client) throws InterruptedException {
    for (int i = 0; !over.get(); i = (i + 1) % 50) {
      try {
        client.lock("short-" + i).run(Duration.ofSeconds(5), lease -> cycles.incrementAndGet());
      } catch (HoldfastException | IllegalMonitorStateException broken) {
        // The held request blocks the connection, and with it these.
      }
    }
    return true;
  }
}
