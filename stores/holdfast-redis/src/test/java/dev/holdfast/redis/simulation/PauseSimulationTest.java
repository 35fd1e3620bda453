package dev.holdfast.redis.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.redis.simulation.RedisProcess.Lineage;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How long grants pause, in virtual time, for a holder and a rival. */
@Tag("slow")
class PauseSimulationTest {

  private static final Duration LIMIT = ofMinutes(2);
  private static final String LOCAL = "local=true";
  private static final Duration OLD = Duration.ofHours(1);

  @AutoClose private static VirtualRedis redis;

  @AutoClose private RedisSimulation sim;
  private RedisProcess server;
  private Client holder;
  private Client rival;

  @BeforeAll
  static void startRedis() {
    redis = new VirtualRedis();
  }

  private void start(String options, Duration ttl) {
    sim =
        new RedisSimulation(
            1,
            time ->
                List.of(new RedisProcess(redis, time, 0, VirtualRedis.NO_DATA, OLD, Lineage.NONE)));
    server = (RedisProcess) sim.servers.get(0);
    holder = sim.connect("redis", options, ttl);
    rival = sim.connect("redis", options, ttl);
  }

  private List<Lease> startAndHold(String options, Duration ttl, int count) {
    start(options, ttl);
    var _ = result(rival.locks().lock("own").acquireAsync(LIMIT));
    var calls =
        IntStream.range(0, count)
            .mapToObj(i -> holder.locks().lock("n" + i).acquireAsync(LIMIT))
            .toList();
    return calls.stream().map(this::result).toList();
  }

  private static Route route(Client client) {
    return client.routes().get(0);
  }

  private void runUntil(BooleanSupplier condition) {
    assertThat(sim.time.runUntil(condition, LIMIT)).isTrue();
  }

  private <T> T result(CompletableFuture<T> call) {
    runUntil(call::isDone);
    return call.join();
  }

  private void replaceServer(String data, Lineage lineage) {
    server.kill();
    server = new RedisProcess(redis, sim.time, server.number + 1, data, Duration.ZERO, lineage);
    for (Client client : sim.clients) {
      route(client).server = server;
      route(client).cut(Duration.ZERO);
    }
  }

  private void restartEmpty() {
    replaceServer(VirtualRedis.NO_DATA, Lineage.NONE);
  }

  private boolean isHolderAttached() {
    return holder.locks().status().sessions().get(0).attached();
  }

  private Duration untilRivalAcquires() {
    long startNanos = sim.time.elapsedNanos();
    var _ = result(rival.locks().lock("free").acquireAsync(LIMIT));
    return Duration.ofNanos(sim.time.elapsedNanos() - startNanos);
  }

  @Test
  void restartedReplicaThatHasCaughtUp_pausesBriefly() {
    List<Lease> leases = startAndHold("", ofSeconds(30), 5);
    replaceServer(server.copyData(), new Lineage(server.replicationId(), true));
    // The first client decides.
    route(rival).refuseConnections(Duration.ofMillis(200));

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(3), ofSeconds(4));
    assertThat(leases).allMatch(Lease::isHeld);
  }

  /** The process loaded the snapshot itself, or followed a restarted primary that had. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void youngServerWithAStaleSnapshot_awaitsAHolderThatItLacks(boolean followed) {
    var _ = startAndHold("", ofSeconds(30), 0);
    String snapshot = server.copyData();
    Client absent = sim.connect("redis", "", ofSeconds(30));
    Lease lease = result(absent.locks().lock("free").acquireAsync(LIMIT));
    replaceServer(snapshot, new Lineage(followed ? "unseen" : server.replicationId(), followed));
    route(absent).refuseConnections(ofSeconds(34));

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(33), ofSeconds(34));
    assertThat(lease.isHeld()).isFalse();
  }

  /** A short-lived client of a Cluster leaves such a pause in the shards that it does not use. */
  @ParameterizedTest
  @CsvSource({"20, 33", "40, 3"})
  void abandonedPause_carriesOverOnlyUntilItsEnd(int laterSeconds, int pauseSeconds) {
    start("", ofSeconds(30));
    restartEmpty();
    CrashSimulationTest.checkAsAnotherShardWould(holder);
    sim.time.advance(ofSeconds(2));
    route(holder).cut(LIMIT);
    sim.time.advance(ofSeconds(laterSeconds));
    server.kill();
    route(rival).server =
        new RedisProcess(
            redis, sim.time, 2, server.copyData(), OLD, new Lineage(server.replicationId(), true));
    route(rival).cut(Duration.ZERO);

    assertThat(untilRivalAcquires().toSeconds()).isEqualTo(pauseSeconds);
  }

  @Test
  void emptyRestart_pausesForTheLongestTtlThatAClientHasSeen() {
    var _ = startAndHold("", ofSeconds(30), 0);
    Client absent = sim.connect("redis", "", ofSeconds(90));
    Lease lease = result(absent.locks().lock("free").acquireAsync(LIMIT));
    sim.time.advance(ofSeconds(11));
    restartEmpty();
    route(absent).refuseConnections(LIMIT);

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(92), ofSeconds(95));
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void longerTtlOfAClosedSession_doesNotProlongALaterPause() {
    var _ = startAndHold("", ofSeconds(30), 0);
    SimulatedSession other = sim.openSession("redis", "", ofSeconds(90));
    sim.time.advance(ofSeconds(11));
    var _ = other.session.close();
    sim.time.advance(ofSeconds(11));
    restartEmpty();

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(32), ofSeconds(35));
  }

  @Test
  void localFlush_awaitsAStalledHolder_butNotAConnectedClientWithoutASession() {
    List<Lease> leases = startAndHold(LOCAL, ofSeconds(30), 5);
    var _ = sim.openSession("redis", LOCAL, ofSeconds(30)).session.close();
    sim.time.advance(ofSeconds(1));
    route(holder).stall(ofSeconds(6));
    server.flush();

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(6), ofSeconds(7));
    assertThat(leases).allMatch(Lease::isHeld);
  }

  @Test
  void secondLocalFlush_awaitsAStalledHolderThatHadRecoveredFromTheFirst() {
    List<Lease> leases = startAndHold(LOCAL, ofSeconds(30), 5);
    server.flush();
    var _ = result(rival.locks().lock("other").acquireAsync(LIMIT));
    sim.time.advance(ofSeconds(1));
    route(holder).stall(ofSeconds(8));
    server.flush();

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(8), ofSeconds(9));
    assertThat(leases).allMatch(Lease::isHeld);
  }

  @Test
  void flush_awaitsAHolderThatIsDisconnected() {
    List<Lease> leases = startAndHold("", ofSeconds(30), 5);
    route(holder).cut(ofSeconds(15));
    server.flush();

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(33), ofSeconds(34));
    assertThat(leases).allMatch(Lease::isHeld);
  }

  @Test
  void localFlush_pausesBriefly_andTellsAnIdleHolder() {
    List<Lease> leases = startAndHold(LOCAL, ofSeconds(30), 5);
    server.flush();

    assertThat(untilRivalAcquires()).isLessThan(Duration.ofMillis(500));
    sim.time.advance(LIMIT);
    assertThat(leases).allMatch(Lease::isHeld);
  }

  @Test
  void holderOnASlowLink_prolongsThePauseAfterALocalFlush_andKeepsEveryLock() {
    List<Lease> leases = startAndHold(LOCAL, ofSeconds(30), 1_000);
    route(holder).bytesPerSecond = 60_000;
    server.flush();

    assertThat(untilRivalAcquires()).isBetween(ofSeconds(6), ofSeconds(15));
    assertThat(isHolderAttached()).isTrue();
    assertThat(leases).allMatch(Lease::isHeld);
  }

  @Test
  void extendedLease_survivesASecondCrash_andStillExcludesTheRival() {
    var unusedLeases = startAndHold("", ofSeconds(30), 0);
    Lease lease = result(holder.locks().lock("n").leaseTime(ofSeconds(10)).acquireAsync(LIMIT));
    var _ = LeaseExtension.start(Holding.of(holder, lease).lease(), ofSeconds(90));
    sim.time.advance(ofSeconds(1));
    restartEmpty();
    runUntil(this::isHolderAttached);
    restartEmpty();
    route(holder).refuseConnections(ofSeconds(5));

    CompletableFuture<Lease> next = rival.locks().lock("n").acquireAsync(LIMIT);
    runUntil(() -> next.isDone() || !lease.isHeld());
    assertThat(next).isNotDone();
    assertThat(result(next).fencingToken()).isGreaterThan(lease.fencingToken());
    assertThat(lease.lossReason()).contains(LossReason.EXPIRED);
  }
}
