package dev.holdfast.redis.connection;

import dev.holdfast.redis.simulation.Internals;
import dev.holdfast.redis.simulation.Route;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Replaces a store's sockets and handshake with simulated routes. Everything above is real. */
public final class SimulatedLinks implements LinkKeeper.Source, Link.Redirects {

  private final RedisOptions options;
  private final StoreContext context;
  private final Endpoint server;
  private final Route route;

  private SimulatedLinks(RedisOptions options, StoreContext context, Endpoint server, Route route) {
    this.options = options;
    this.context = context;
    this.server = server;
    this.route = route;
  }

  /** Call before the store connects, with a route for each server of its address. */
  public static void install(LockStore store, StoreContext context, List<Route> routes, long seed) {
    RedisOptions options = (RedisOptions) Internals.get(store, "network", "options");
    List<?> keepers = (List<?>) Internals.get(store, "network", "keepers");
    for (int i = 0; i < keepers.size(); i++) {
      Endpoint server = options.servers().get(i);
      Internals.set(
          keepers.get(i), "source", new SimulatedLinks(options, context, server, routes.get(i)));
      ((Random) Internals.get(keepers.get(i), "random")).setSeed(seed + i);
    }
  }

  @Override
  public CompletionStage<Link> link(long epoch, Link.Listener listener) {
    return route
        .connect()
        .thenApply(
            connection -> {
              Wire wire = new Wire(server, connection, connection, context, options.timeout());
              wire.verified(ServerFacts.parse(route.info()), List.of(), context.time().nanos());
              if (options.minReplicas() > 0) {
                wire.confirmedBy(new Replicas(options, context.time(), () -> waitLine(wire)));
              }
              wire.start();
              return Objects.requireNonNull(Link.over(wire, epoch, listener, this));
            });
  }

  private CompletionStage<WaitLine> waitLine(Wire wire) {
    var silence = options.timeout().plus(options.minReplicasTimeout());
    return route
        .connect()
        .thenCompose(
            connection ->
                new WaitLine(connection, context, silence, false, wire::fail)
                    .verify(wire.process()));
  }

  @Override
  public void moved(Endpoint other) {
    throw new UnsupportedOperationException("Cluster is not simulated");
  }

  @Override
  public CompletionStage<Wire> join(Endpoint other, Link link) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("Cluster is not simulated"));
  }
}
