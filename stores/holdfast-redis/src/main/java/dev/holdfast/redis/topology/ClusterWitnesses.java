package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Counts the votes of a Cluster's primaries. A failover needs most of them, and the winner
 * announces itself at once. Thread-safe, and runs on network threads.
 */
final class ClusterWitnesses implements Witnesses {

  private final Function<Endpoint, CompletionStage<SlotMap>> querySlots;

  // Written by whichever reply is the latest.
  private volatile SlotMap latestMap = new SlotMap(List.of(), Set.of());

  ClusterWitnesses(Function<Endpoint, CompletionStage<SlotMap>> querySlots) {
    this.querySlots = querySlots;
  }

  /** Returns the primaries and replicas that the Cluster had at the last query. */
  Set<Endpoint> knownServers() {
    return latestMap.servers();
  }

  void onSlotMap(SlotMap map) {
    latestMap = map;
  }

  @Override
  public CompletionStage<Boolean> confirm(Endpoint server) {
    Set<Endpoint> primaries = latestMap.primaries();
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    AtomicInteger votes = new AtomicInteger();
    AtomicInteger pending = new AtomicInteger(primaries.size());
    for (Endpoint witness : primaries) {
      vote(witness, server)
          .thenAccept(named -> {
            if (named && votes.incrementAndGet() > primaries.size() / 2) {
              confirmed.complete(true);
            } else if (pending.decrementAndGet() == 0) {
              confirmed.complete(false);
            }
          });
    }
    return (primaries.isEmpty() ? CompletableFuture.completedFuture(false) : confirmed)
        .thenApply(majority -> {
          if (!majority) {
            // The others may have left the Cluster. A primary that is cut off still lists them.
            querySlots.apply(server).thenAccept(this::onSlotMap);
          }
          return majority;
        });
  }

  private CompletionStage<Boolean> vote(Endpoint witness, Endpoint server) {
    // The server has just accepted a write.
    return witness.equals(server)
        ? CompletableFuture.completedFuture(true)
        : querySlots
            .apply(witness)
            .thenApply(map -> {
              boolean named = map.replicasOf(server).isPresent();
              if (named) {
                onSlotMap(map);
              }
              return named;
            })
            .exceptionally(unreachable -> false);
  }

  @Override
  public int replicasOf(Endpoint server) {
    return latestMap.replicasOf(server).orElse(1);
  }

  @Override
  public String describeMissingVotes() {
    return "a majority of the Cluster's primaries confirm that it is a primary";
  }
}
