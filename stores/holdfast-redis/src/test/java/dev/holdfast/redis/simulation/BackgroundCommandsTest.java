package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.Lease;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import dev.holdfast.store.support.Futures;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The commands that a store sends in the background are bounded and cause no lease loss. Runs in
 * virtual time, with the default timeouts.
 */
@Tag("slow")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class BackgroundCommandsTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final int LOCK_COUNT = 2000;

  /** Enough bandwidth for about 200 commands per second. */
  private static final int SLOW_LINK_BYTES_PER_SECOND = 40_000;

  enum Format {
    PLAIN,
    REDLOCK,
    REDISSON
  }

  @AutoClose private final RedisServer redis = RedisServer.start();
  private final List<Lease> leases = new ArrayList<>();
  private RedisSimulation sim;
  private Client client;

  @AfterEach
  void close() {
    client.routes().forEach(Route::heal);
    sim.close();
    assertThat(sim.loggedErrors).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("REDLOCK")
  void manyHeldLocks_surviveASlowLinkAndAReconnect(Format format) {
    connect(format);
    acquireLocks(LOCK_COUNT);
    slowDown(2 * SLOW_LINK_BYTES_PER_SECOND);
    sim.time.advance(TTL);
    client.routes().forEach(route -> route.cut(Duration.ofSeconds(1)));
    sim.time.advance(TTL.multipliedBy(2));
    assertAllHeld();
    assertMajorityHadInFlightAtMost(400);
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("PLAIN")
  void waitingForManyLocks_losesNoLease_andAllAreGranted(Format format) {
    connect(format);
    acquireLocks(1);
    List<CompletableFuture<Lease>> waiters = startAcquiringForeignLocks();
    slowDown(SLOW_LINK_BYTES_PER_SECOND);
    sim.time.advance(TTL);
    client.routes().forEach(route -> route.cut(Duration.ofSeconds(1)));
    sim.time.advance(TTL);
    assertAllHeld();
    assertMajorityHadInFlightAtMost(LOCK_COUNT / 2);
    client.routes().forEach(Route::heal);
    IntStream.range(0, LOCK_COUNT).forEach(i -> setForeignLock("foreign-" + i, 1));
    sim.time.advance(TTL.dividedBy(2));
    assertThat(waiters.stream().filter(waiter -> !waiter.isDone()).count()).isZero();
    assertThat(waiters.stream().filter(CompletableFuture::isCompletedExceptionally).count())
        .isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "REDLOCK"})
  void manyCancellations_unsubscribeGradually(Format format) {
    connect(format);
    List<CompletableFuture<Lease>> waiters = startAcquiringForeignLocks();
    assertThat(sim.servers).allMatch(server -> server.channelCount() == LOCK_COUNT);
    slowDown(SLOW_LINK_BYTES_PER_SECOND);
    waiters.forEach(waiter -> waiter.cancel(false));
    sim.time.advance(TTL);
    assertInFlightAtMost(LOCK_COUNT / 2);
    assertThat(sim.servers).allMatch(server -> server.channelCount() == 0);
  }

  @ParameterizedTest
  @EnumSource
  void whileRenewalsBarelyKeepUp_acquisitionsAreRefused(Format format) {
    connect(format);
    acquireLocks(LOCK_COUNT);
    // At this bandwidth, renewing all keys once takes about a third of the TTL.
    slowDown(
        format == Format.REDISSON
            ? SLOW_LINK_BYTES_PER_SECOND * 5 / 4
            : SLOW_LINK_BYTES_PER_SECOND);
    sim.time.advance(TTL);
    CompletableFuture<Lease> extraAcquire = client.locks().lock("more").acquireAsync(Duration.ZERO);
    sim.time.advance(TTL.dividedBy(2));
    assertThat(extraAcquire)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .havingCause()
        .isInstanceOf(ClientOverloadedException.class)
        .withMessageContaining("renewing its locks");
    assertAllHeld();
    var released = releaseAll();
    assertThat(sim.time.runUntil(released::isDone, TTL.multipliedBy(10))).isTrue();
    client.routes().forEach(Route::heal);
    sim.time.advance(TTL);
    acquireLocks(1);
  }

  @Test
  @Tag("full")
  void burst_isLimitedToTheLeasesThatCanBeRenewed() {
    Duration ttl = Duration.ofSeconds(6);
    sim = RedisSimulation.withModelServers(1, 1);
    client = sim.connect("redis-plain", "ttl=6s", ttl);
    acquireLocks(1);
    client.routes().get(0).latency = Duration.ofMillis(55);
    List<CompletableFuture<Lease>> burst =
        IntStream.range(0, 16_000)
            .mapToObj(i -> client.locks().lock("burst-" + i).acquireAsync(ttl))
            .toList();

    sim.time.advance(ttl.multipliedBy(3));

    assertAllHeld();
    burst.stream()
        .filter(call -> !call.isCompletedExceptionally())
        .forEach(call -> leases.add(call.getNow(null)));
    assertThat(leases).hasSizeBetween(2_000, 8_000);
    assertAllHeld();
  }

  @Test
  void slowMinorityNode_getsABoundedBacklog() {
    connect(Format.REDLOCK);
    acquireLocks(LOCK_COUNT);
    client.routes().get(2).bytesPerSecond = 2_000;
    sim.time.advance(TTL.multipliedBy(2));
    assertAllHeld();
    assertInFlightAtMost(4096);
  }

  @Test
  void releasesThatANodeMissed_areResentUpToALimit() {
    connect(Format.REDLOCK);
    acquireLocks(10_100);
    Route disconnected = client.routes().get(2);
    disconnected.cut(Duration.ofSeconds(2));
    var _ = releaseAll();
    sim.time.advance(Duration.ofSeconds(1));
    long before = disconnected.commandsSent;
    sim.time.advance(Duration.ofSeconds(8));
    assertThat(disconnected.commandsSent - before).isEqualTo(10_000);
  }

  @Test
  void releasesThatANodeMissed_areResentGradually() {
    connect(Format.REDLOCK);
    acquireLocks(LOCK_COUNT);
    Route disconnected = client.routes().get(2);
    disconnected.cut(Duration.ofSeconds(2));
    var _ = releaseAll();
    sim.time.advance(Duration.ofSeconds(1));
    disconnected.peakInFlight = 0;
    long before = disconnected.commandsSent;
    sim.time.advance(Duration.ofSeconds(8));
    assertThat(disconnected.commandsSent - before).isEqualTo(LOCK_COUNT);
    assertThat(disconnected.peakInFlight).isLessThanOrEqualTo(32);
  }

  @ParameterizedTest
  @EnumSource
  void callsDuringAnOutage_leaveNoTimers(Format format) {
    connect(format);
    acquireLocks(1);
    client.routes().forEach(route -> route.cut(Duration.ofSeconds(12)));
    for (int i = 0; i < LOCK_COUNT; i++) {
      var _ = client.locks().lock("call-" + i).acquireAsync(Duration.ZERO);
      sim.time.advance(Duration.ofMillis(2));
    }
    sim.time.advance(Duration.ofSeconds(7));
    assertThat(sim.time.pending()).isLessThan(20);
    sim.time.advance(TTL);
    assertAllHeld();
  }

  @Test
  void manyGrantMessages_areConfirmedGradually() {
    sim = new RedisSimulation(1, time -> List.of(new RealServer(redis)));
    client = sim.connect("redis", "", TTL);
    acquireLocks(600);
    client = sim.connect("redis", "minReplicas=1", TTL);
    List<CompletableFuture<Lease>> waiters =
        leases.stream().map(lease -> client.locks().lock(lease.name()).acquireAsync(TTL)).toList();
    sim.time.advance(Duration.ofSeconds(1));
    slowDown(2 * SLOW_LINK_BYTES_PER_SECOND);
    var _ = releaseAll();
    sim.time.advance(Duration.ofSeconds(6));
    assertThat(waiters.stream().filter(CompletableFuture::isDone).map(CompletableFuture::join))
        .hasSize(600);
    assertInFlightAtMost(300);
  }

  private void connect(Format format) {
    sim =
        format == Format.REDISSON
            ? new RedisSimulation(1, time -> List.of(new RealServer(redis)))
            : RedisSimulation.withModelServers(1, format == Format.PLAIN ? 1 : 3);
    client =
        switch (format) {
          case PLAIN -> sim.connect("redis-plain", "ttl=30s", TTL);
          case REDLOCK -> sim.connect("redlock", "ttl=30s", TTL);
          case REDISSON -> sim.connect("redis", "layout=redisson", TTL);
        };
  }

  private void acquireLocks(int count) {
    for (int i = 0; i < count; i++) {
      var call = client.locks().lock("held-" + i).acquireAsync(TTL);
      assertThat(sim.time.runUntil(call::isDone, TTL)).isTrue();
      leases.add(call.join());
    }
  }

  private List<CompletableFuture<Lease>> startAcquiringForeignLocks() {
    IntStream.range(0, LOCK_COUNT).forEach(i -> setForeignLock("foreign-" + i, 3_600_000));
    List<CompletableFuture<Lease>> waiters =
        IntStream.range(0, LOCK_COUNT)
            .mapToObj(i -> client.locks().lock("foreign-" + i).acquireAsync(Duration.ofHours(1)))
            .toList();
    sim.time.advance(Duration.ofMillis(500));
    return waiters;
  }

  private void setForeignLock(String name, long millis) {
    for (SimulatedServer server : sim.servers) {
      if (server instanceof PlainServerModel plain) {
        plain.set(name, "foreign", millis);
      } else if (server instanceof RealServer real) {
        real.command("HSET", name, "0f8fad5b-d9cb-469f-a165-70867728950e:7", "1");
        real.command("PEXPIRE", name, "" + millis);
      }
    }
  }

  private CompletableFuture<Void> releaseAll() {
    return Futures.forEach(leases, RedisSimulation::release);
  }

  private void slowDown(long bytesPerSecond) {
    for (Route route : client.routes()) {
      route.bytesPerSecond = bytesPerSecond;
      route.peakInFlight = 0;
    }
  }

  private void assertAllHeld() {
    assertThat(leases.stream().filter(lease -> !lease.isHeld()).count()).as("lost").isZero();
  }

  /**
   * Asserts that a majority of the nodes never had more than {@code commands} in flight. A slow
   * minority may have up to 4096, the client's backlog limit per node.
   */
  private void assertMajorityHadInFlightAtMost(int commands) {
    assertThat(client.routes().stream().filter(route -> route.peakInFlight > commands).count())
        .isLessThanOrEqualTo(client.routes().size() / 2);
    assertInFlightAtMost(4096);
  }

  private void assertInFlightAtMost(int commands) {
    client.routes().forEach(route -> assertThat(route.peakInFlight).isLessThanOrEqualTo(commands));
  }
}
