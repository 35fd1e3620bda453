package dev.holdfast.redis.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Under Sentinel, clients trust a primary only while others confirm it, and at little cost. */
class SentinelRulesTest extends NativeScenario {

  private static final Duration WAIT = ofMinutes(1);

  @BeforeEach
  void attachAReplica() {
    server.hasReplica = true;
  }

  private Client connect(Duration ttl) {
    return sim.connect(RedisSimulation.SENTINEL, "", ttl);
  }

  private static Route route(Client client) {
    return client.routes().get(0);
  }

  private Lease acquire(Client client, String name) {
    return result(client.locks().lock(name).acquireAsync(WAIT));
  }

  /** Only the holder reaches the promoted replica, after 5 s. */
  private void isolateWith(Client rival, Client holder) {
    RedisProcess old = server;
    old.hasReplica = false;
    route(rival).sentinelsName = named -> false;
    route(holder).cut(ofSeconds(5));
    promote(old.copyData());
    route(rival).server = old;
  }

  /** The holder's session expires on the old primary 8 s before the rival's validity ends. */
  @Test
  void oldPrimary_givesNobodyTheLockOfAHolderThatHasMoved() {
    Client holder = connect(TTL);
    Lease lease = acquire(holder, "n");
    sim.time.advance(ofSeconds(8));
    Client rival = connect(TTL);
    var _ = acquire(rival, "own");
    isolateWith(rival, holder);

    CompletableFuture<Lease> next = rival.locks().lock("n").acquireAsync(WAIT);
    runUntil(next::isDone);

    assertThat(lease.isHeld()).isTrue();
    assertThat(next).isCompletedExceptionally();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shortLeaseTime_isExtendedAfterAFailover_unlessAClientMayUseTheOldPrimary(boolean absent) {
    Client holder = connect(TTL);
    Client rival = connect(TTL);
    var _ = acquire(rival, "own");
    Lease lease = result(holder.locks().lock("n").leaseTime(ofSeconds(12)).acquireAsync(WAIT));
    CompletableFuture<Lease> next = rival.locks().lock("n").acquireAsync(WAIT);
    sim.time.advance(ofMillis(100));
    if (absent) {
      isolateWith(rival, holder);
    } else {
      failOver(server.copyData());
    }
    sim.time.advance(ofSeconds(absent ? 8 : 1));

    var _ = LeaseExtension.start(Holding.of(holder, lease).lease(), TTL);
    sim.time.advance(ofSeconds(absent ? 6 : 13));

    assertThat(lease.isHeld()).isEqualTo(!absent);
    assertThat(next.isDone()).isEqualTo(absent);
  }

  @Test
  void shortestTtl_survivesAPlannedFailover() {
    Lease lease = acquire(connect(ofSeconds(3)), "n");
    failOver(server.copyData());
    sim.time.advance(WAIT);

    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  void healthyReplica_confirmsEveryRenewal_andGrantsNeedNothingMore() {
    Client client = connect(TTL);
    Lease lease = acquire(client, "n");
    int queries = route(client).sentinelQueries;
    for (int i = 0; i < 200; i++) {
      sim.time.advance(ofMillis(730));
      var call = client.locks().lock("other").acquireAsync(WAIT);
      sim.time.advance(route(client).latency.multipliedBy(2));
      assertThat(call).as("the call after one round trip").isCompleted();
      result(RedisSimulation.release(call.join()));
    }

    assertThat(lease.isHeld()).isTrue();
    assertThat(route(client).sentinelQueries).isEqualTo(queries);
  }

  @ParameterizedTest
  @CsvSource({"true, 30, 800", "false, 30, 800", "true, 3, 20", "false, 3, 20"})
  void eitherProofAlone_keepsALease_alsoOnASlowLink(boolean replica, int ttl, int oneWayMillis) {
    Client client = connect(ofSeconds(ttl));
    Lease lease = acquire(client, "n");
    server.hasReplica = replica;
    route(client).sentinelsName = named -> !replica;
    route(client).latency = ofMillis(oneWayMillis);

    sim.time.advance(ofMinutes(5));

    assertThat(lease.isHeld()).isTrue();
    assertThat(acquire(client, "other").isHeld()).isTrue();
  }
}
