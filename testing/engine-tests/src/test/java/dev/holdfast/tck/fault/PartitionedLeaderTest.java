package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.time.SkewedTime;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A partitioned leader is notified that it has lost the leadership before the store elects another
 * leader.
 */
class PartitionedLeaderTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  private final VirtualTime time = new VirtualTime(7);
  private final String uri = "memory://lost-term-" + UUID.randomUUID();
  private final FaultyNetwork network = FaultyNetwork.to(uri, Faults.scriptedOnly());

  private LockClient client(String address, int driftPerMille) {
    SkewedTime clock = new SkewedTime(time, driftPerMille, Duration.ZERO);
    return LockClient.builder(address)
        .sessionTtl(TTL)
        .time(clock, clock)
        .shutdownHook(false)
        .callbackExecutor(time)
        .lazyConnect(true)
        .connect();
  }

  @AfterEach
  void close() {
    network.close();
  }

  private Lease awaitResult(CompletableFuture<Lease> pending) {
    assertThat(time.runUntil(pending::isDone, Duration.ofSeconds(5))).isTrue();
    return pending.join();
  }

  @ParameterizedTest
  @ValueSource(ints = {-9, 0, 9})
  void partitionedLeader_isNotifiedBeforeTheNextIsElected_despiteClockDrift(int driftPerMille) {
    LeaderElection next = client(uri, 0).election("e");
    LeaderElection first = client(network.uri(), driftPerMille).election("e");
    Lease leadership = awaitResult(first.campaignAsync());
    AtomicLong notifiedNanos = new AtomicLong();
    leadership.onLost(() -> notifiedNanos.set(time.elapsedNanos()));
    CompletableFuture<Lease> elected = next.campaignAsync();
    time.advance(TTL);

    network.store().disconnect();
    assertThat(time.runUntil(elected::isDone, TTL.multipliedBy(2))).isTrue();

    assertThat(notifiedNanos.get()).isPositive();
    assertThat(Duration.ofNanos(time.elapsedNanos() - notifiedNanos.get()))
        .isGreaterThanOrEqualTo(Duration.ofMillis(500));
    assertThat(first.isLeader()).isFalse();
    assertThat(next.isLeader()).isTrue();
  }
}
