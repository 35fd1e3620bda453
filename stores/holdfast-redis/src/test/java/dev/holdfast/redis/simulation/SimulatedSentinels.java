package dev.holdfast.redis.simulation;

import dev.holdfast.redis.connection.ConnectionManager;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.redis.topology.PrimaryConfirmation;
import dev.holdfast.redis.topology.PrimaryLocator;
import dev.holdfast.redis.topology.Witnesses;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.LockStore;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The sentinels, or the primaries of a Cluster, as one client reaches them. Its {@link Route}
 * decides what they answer.
 */
final class SimulatedSentinels implements PrimaryLocator, Witnesses {

  private final Route route;
  private final PrimaryConfirmation confirmation;
  private final Duration timeout;

  private SimulatedSentinels(ConnectionManager manager, Route route) {
    this.route = route;
    this.confirmation = new PrimaryConfirmation(this, manager.errors(), manager.context());
    this.timeout = manager.options().timeout();
  }

  static void install(LockStore store, Route route) {
    var manager = (ConnectionManager) PrivateFields.get(store, "connectionManager");
    PrivateFields.set(manager, "locator", new SimulatedSentinels(manager, route));
  }

  @Override
  public CompletionStage<Void> confirm(
      Endpoint server, Supplier<CompletionStage<ServerInfo>> replication, Duration patience) {
    return confirmation.confirm(server, replication, patience);
  }

  @Override
  public CompletionStage<Boolean> confirm(Endpoint server) {
    route.sentinelQueries++;
    boolean named = route.sentinelsName.test(route.serversReached.getLast());
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    long delayNanos = named ? 4 * route.latencyNanos() : timeout.toNanos();
    var _ = route.time.schedule(() -> answer.complete(named), delayNanos);
    return answer;
  }

  @Override
  public int replicasOf(Endpoint server) {
    return 1;
  }

  @Override
  public String describeMissingVotes() {
    return "the sentinels confirm it";
  }

  @Override
  public CompletionStage<Endpoint> locate(int shard) {
    throw new UnsupportedOperationException("The route decides where a connection leads");
  }

  @Override
  public boolean canFailOver() {
    return true;
  }

  @Override
  public CompletionStage<Void> close() {
    return CompletableFuture.completedFuture(null);
  }
}
