package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Unbounded waits fail after the store has been unresponsive for 30 seconds, even if the session
 * TTL is much longer.
 */
class SilentStoreTest {

  private static final Duration UNBOUNDED_WAIT = Duration.ofSeconds(Long.MAX_VALUE);
  private static final Duration TTL = Duration.ofHours(1);

  private final VirtualTime time = new VirtualTime(7);
  private final String uri = "memory://silent-" + UUID.randomUUID();
  private final FaultyNetwork network = FaultyNetwork.to(uri, Faults.scriptedOnly());
  private final LockClient other = client(uri);
  private final LockClient client = client(network.uri());

  private LockClient client(String address) {
    return LockClient.builder(address)
        .sessionTtl(TTL)
        .time(time, time)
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

  private static void assertUnavailable(CompletableFuture<Lease> pending) {
    assertThat(pending)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(StoreUnavailableException.class);
  }

  @Test
  void queuedWaiter_failsAfterThirtySecondsWithoutAConnection() {
    Lease otherLease = awaitResult(other.lock("k").acquireAsync());
    CompletableFuture<Lease> pending = client.lock("k").acquireAsync(UNBOUNDED_WAIT);
    time.advance(Duration.ofSeconds(1));

    network.store().disconnect();
    time.advance(Duration.ofSeconds(29));
    assertThat(pending).isNotDone();
    time.advance(Duration.ofSeconds(7));

    assertUnavailable(pending);
    assertThat(otherLease.isHeld()).isTrue();
  }

  @Test
  void requestWhileDisconnected_failsAfterThirtySeconds() {
    awaitResult(client.lock("warm-up").acquireAsync());
    network.store().disconnect();
    time.advance(Duration.ofSeconds(3));

    CompletableFuture<Lease> pending = client.lock("k").acquireAsync(UNBOUNDED_WAIT);
    time.advance(Duration.ofSeconds(29));
    assertThat(pending).isNotDone();
    time.advance(Duration.ofSeconds(7));

    assertUnavailable(pending);
  }

  @Test
  void reconnect_resetsTheTimeout() {
    DistributedLock timedLock = other.lock("k").leaseTime(Duration.ofMinutes(5));
    Lease otherLease = awaitResult(timedLock.acquireAsync());
    CompletableFuture<Lease> pending = client.lock("k").acquireAsync(UNBOUNDED_WAIT);
    time.advance(Duration.ofSeconds(1));
    for (int disconnects = 0; disconnects < 3; disconnects++) {
      network.store().disconnect();
      time.advance(Duration.ofSeconds(20));
      network.store().reconnect();
      time.advance(Duration.ofSeconds(1));
    }
    assertThat(pending).isNotDone();
    assertThat(otherLease.isHeld()).isTrue();

    time.advance(Duration.ofMinutes(5));

    assertThat(awaitResult(pending).isHeld()).isTrue();
  }

  @Test
  void earlierOutage_doesNotCountTowardsALaterCallersTimeout() {
    Lease held = awaitResult(client.fairLock("k").acquireAsync());
    network.store().disconnect();
    time.advance(Duration.ofSeconds(20));
    network.store().reconnect();
    time.advance(Duration.ofMinutes(5));
    network.store().disconnect();
    CompletableFuture<Lease> pending = client.fairLock("k").acquireAsync(UNBOUNDED_WAIT);
    time.advance(Duration.ofSeconds(20));

    assertThat(pending).isNotDone();
    assertThat(held.isHeld()).isTrue();
  }
}
