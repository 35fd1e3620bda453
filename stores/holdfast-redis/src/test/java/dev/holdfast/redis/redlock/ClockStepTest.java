package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.SteppableClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The effect of wall-clock steps (sudden jumps of a server's clock) on a Redlock lock over five
 * servers.
 */
@Tag("slow")
class ClockStepTest {

  private static final Duration TTL = Duration.ofSeconds(4);
  private static final Duration HOUR = Duration.ofHours(1);

  private static RedlockServers nodes;

  private final Duration[] offsets = new Duration[5];

  @BeforeAll
  static void start() {
    SteppableClock.assumeAvailable();
    nodes = RedlockServers.startWithSteppableClocks(5);
  }

  @AfterAll
  static void stop() {
    if (nodes != null) {
      nodes.close();
    }
  }

  private void stepClocksOfFirstNodes(int count, Duration offset) {
    for (int node = 0; node < count; node++) {
      nodes.get(node).stepClock(offset);
      offsets[node] = (offsets[node] == null ? Duration.ZERO : offsets[node]).plus(offset);
    }
  }

  @AfterEach
  void resetClocks() {
    IntStream.range(0, 5)
        .filter(node -> offsets[node] != null)
        .forEach(node -> nodes.get(node).stepClock(offsets[node].negated()));
  }

  private static LockClient connect() {
    return nodes.connect("&ttl=" + TTL.toMillis() + "ms");
  }

  @ParameterizedTest
  @ValueSource(longs = {3_600_000, -3_600_000, 4_000, -4_000})
  @CiCases("3600000")
  void stepOnAMinority_hasNoEffect(long millis) throws Exception {
    String name = "minority" + millis;
    try (LockClient a = connect();
        LockClient b = connect()) {
      Lease lease = a.lock(name).acquire(Duration.ZERO);
      long startNanos = System.nanoTime();
      stepClocksOfFirstNodes(2, Duration.ofMillis(millis));
      await()
          .pollInterval(Duration.ofMillis(50))
          .until(() -> {
            assertThat(b.lock(name).tryAcquire(Duration.ZERO)).isEmpty();
            assertThat(lease.isHeld()).isTrue();
            return System.nanoTime() - startNanos > TTL.plusSeconds(1).toNanos();
          });
      lease.close();
      try (Lease next = b.lock(name).acquire(Duration.ofSeconds(5))) {
        assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
      }
    }
  }

  /** The documented overlap of two holders, where only the fencing token protects the resource. */
  @Test
  void forwardStepOnAMajority_allowsASecondHolder_withAHigherToken() throws Exception {
    try (LockClient a = nodes.connect("&ttl=12s");
        LockClient b = nodes.connect("&ttl=12s")) {
      Lease lease = a.lock("majority").acquire(Duration.ZERO);
      // Waits for all five keys, because a key that is set after the clock step would last for its
      // full TTL.
      await().until(() -> nodes.countWithKey("majority") == 5);
      stepClocksOfFirstNodes(3, Duration.ofSeconds(12));
      Optional<Lease> next = b.lock("majority").tryAcquire(Duration.ZERO);
      assertThat(next).isPresent();
      assertThat(lease.isHeld()).isTrue();
      assertThat(next.orElseThrow().fencingToken()).isGreaterThan(lease.fencingToken());
      await().until(() -> !lease.isHeld());
      assertThat(next.orElseThrow().isHeld()).isTrue();
      next.orElseThrow().close();
    }
  }

  /**
   * A restarted node that lost the key forms a quorum with the two nodes that the holder never
   * acquired. The restart quarantine prevents this: the node cannot vote for {@code longestTtl}.
   */
  @ParameterizedTest
  @ValueSource(strings = {"60s", "0s"})
  void restartWithoutData_allowsASecondHolder_onlyWithoutQuarantine(String longestTtl)
      throws Exception {
    // Makes all nodes report a long uptime.
    stepClocksOfFirstNodes(5, HOUR);
    String uri = nodes.uri("&ttl=30s").replace("longestTtl=0s", "longestTtl=" + longestTtl);
    String name = "forgotten" + longestTtl;
    try (LockClient a = LockClient.connect(uri);
        LockClient b = LockClient.connect(uri)) {
      for (int node : new int[] {3, 4}) {
        nodes.command(node, "SET", name, "foreign", "PX", "60000");
      }
      Lease lease = a.lock(name).acquire(Duration.ZERO);
      nodes.get(0).restartWithoutData();
      for (int node : new int[] {3, 4}) {
        nodes.command(node, "DEL", name);
      }
      // The waits end before the holder's first renewal, which would set its key on the free nodes.
      boolean noQuarantine = longestTtl.equals("0s");
      Duration wait = Duration.ofSeconds(noQuarantine ? 8 : 1);
      assertThat(b.lock(name).tryLock(wait) && lease.isHeld()).isEqualTo(noQuarantine);
    }
  }

  /** Redis stores expiry as a wall-clock time, which the step puts an hour further away. */
  @Test
  void backwardStepOnAllNodes_deadHoldersLockIsFreeAfterItsTtl() throws Exception {
    for (int node = 0; node < 5; node++) {
      nodes.command(node, "SET", "back", "hf:4000:dead", "PX", "4000");
    }
    stepClocksOfFirstNodes(5, HOUR.negated());
    long startNanos = System.nanoTime();
    try (LockClient client = connect()) {
      assertThat(client.lock("back").tryLock(10, TimeUnit.SECONDS)).isTrue();
      assertThat(System.nanoTime() - startNanos).isGreaterThan(3_900_000_000L);
      client.lock("back").unlock();
    }
  }

  @Test
  void tokensIncrease_despiteClockSteps() throws Exception {
    long last = 0;
    List<Duration> steps = List.of(HOUR, HOUR.negated(), HOUR.negated(), TTL, TTL.negated(), HOUR);
    try (LockClient client = connect()) {
      for (int round = 0; round < steps.size(); round++) {
        stepClocksOfFirstNodes(1 + round % 5, steps.get(round));
        try (Lease lease = client.lock("tokens").acquire(Duration.ofSeconds(5))) {
          assertThat(lease.fencingToken()).isGreaterThan(last);
          last = lease.fencingToken();
        }
      }
    }
  }
}
