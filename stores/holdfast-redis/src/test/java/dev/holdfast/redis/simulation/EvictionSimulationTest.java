package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Nothing tells clients of an eviction, so only refusing the server prevents two holders. */
class EvictionSimulationTest extends NativeScenario {

  private CompletableFuture<Lease> acquire(String options) {
    Client client = sim.connect("redis", options, TTL);
    return client.locks().lock("n").acquireAsync(TTL);
  }

  @Test
  void serverThatCanEvictLocks_grantsNothing() {
    server.evictionPolicy = "allkeys-lru";
    CompletableFuture<Lease> call = acquire("");
    runUntil(call::isDone);

    assertThat(call.exceptionNow())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("eviction=ignore");
    assertThat(server.copyData()).isEqualTo(VirtualRedis.NO_DATA);
  }

  @Test
  void withoutThatRefusal_anEvictionGivesALockTwoHolders() {
    server.evictionPolicy = "allkeys-lru";
    Lease first = result(acquire("eviction=ignore"));
    server.evict("{hf:0}:l:n");

    assertThat(result(acquire("eviction=ignore")).isHeld()).isTrue();
    assertThat(first.isHeld()).isTrue();
  }

  @Test
  void policyThatEvictsOnlyExpiringKeys_isAccepted() {
    server.evictionPolicy = "volatile-lru";

    assertThat(result(acquire("")).isHeld()).isTrue();
  }
}
