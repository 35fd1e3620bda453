package dev.holdfast.tck.simulation;

import dev.holdfast.LockClient;
import dev.holdfast.engine.latch.LatchCommand.Outcome;
import dev.holdfast.engine.latch.LatchOperation;
import dev.holdfast.engine.latch.LatchRegistry;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.SkewedTime;
import dev.holdfast.tck.time.VirtualTime;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** One client of a {@link LatchSimulation}. */
final class SimulatedLatchClient {

  static final Duration TTL = Duration.ofSeconds(3);

  private final String name;
  private final FaultyNetwork network;
  private final LockClient client;
  private final LatchRegistry latches;

  SimulatedLatchClient(FaultyNetwork network, SkewedTime clock, VirtualTime time, int number) {
    this.name = "client-" + number;
    this.network = network;
    this.client =
        LockClient.builder(network.uri())
            .clientName(name)
            .sessionTtl(TTL)
            .time(clock, clock)
            .shutdownHook(false)
            .callbackExecutor(time)
            .lazyConnect(true)
            .connect();
    SimulatedClient.useDeterministicRequestIds(client, name);
    this.latches = latches(client);
  }

  /**
   * Extracts the client's internal latch registry by reflection, because the public methods would
   * block the simulation's only thread.
   */
  private static LatchRegistry latches(LockClient client) {
    try {
      Field field = client.getClass().getDeclaredField("latches");
      field.setAccessible(true);
      return (LatchRegistry) field.get(client);
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("The client's latches field has changed", changed);
    }
  }

  CompletableFuture<Outcome> setCount(long count) {
    return latches
        .startCommand(LatchSimulation.LATCH, new LatchOperation.SetCount(count))
        .outcome();
  }

  CompletableFuture<Outcome> countDown() {
    return latches.startCommand(LatchSimulation.LATCH, new LatchOperation.CountDown()).outcome();
  }

  CompletableFuture<Void> await() {
    return client.countDownLatch(LatchSimulation.LATCH.name()).awaitAsync();
  }

  CompletableFuture<Boolean> await(Duration wait) {
    return client.countDownLatch(LatchSimulation.LATCH.name()).awaitAsync(wait);
  }

  void clearFaults() {
    network.faults().clear();
    network.store().reconnect();
  }

  FaultyNetwork network() {
    return network;
  }

  LockClient client() {
    return client;
  }

  @Override
  public String toString() {
    return name;
  }
}
