package dev.holdfast.redis.topology;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.OneShotQueries;
import dev.holdfast.redis.driver.StaggeredRace;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The primaries of a Cluster, as its servers name them.
 *
 * <p>Any server can tell, the replicas too, but each only what it has heard. So nothing is kept: it
 * is asked anew for each attempt to connect, and the one that answers a command says itself when it
 * does not keep the slot. What it says then comes first, once.
 */
public final class ClusterPrimaryLocator implements PrimaryLocator {

  private static final Duration STAGGER = Duration.ofMillis(300);

  private final OneShotQueries queries;
  private final RedisErrors errors;
  private final Scheduler scheduler;
  private final List<Endpoint> seeds;
  private final Map<Integer, Integer> slotByShard = new ConcurrentHashMap<>();

  /** Where shards are by the word of who kept them before. */
  private final Map<Integer, Endpoint> redirectTargets = new ConcurrentHashMap<>();

  /** The inquiry that is under way, so that all shards share it. */
  private final AtomicReference<@Nullable CompletableFuture<SlotMap>> queryInFlight =
      new AtomicReference<>();

  private volatile Set<Endpoint> knownServers = Set.of();

  public ClusterPrimaryLocator(
      OneShotQueries queries, RedisErrors errors, Scheduler scheduler, List<Endpoint> seeds) {

    this.queries = queries;
    this.errors = errors;
    this.scheduler = scheduler;
    this.seeds = seeds;
  }

  @Override
  public void registerShard(int shard, int slot) {
    slotByShard.put(shard, slot);
  }

  @Override
  public CompletionStage<Endpoint> locate(int shard) {
    Endpoint target = redirectTargets.remove(shard);
    return target == null ? recheck(shard) : CompletableFuture.completedFuture(target);
  }

  @Override
  public CompletionStage<Endpoint> recheck(int shard) {
    int slot = slotByShard.getOrDefault(shard, 0);
    return fetchSlotMap()
        .thenApply(
            map ->
                map.primary(slot)
                    .orElseThrow(
                        () ->
                            errors.unavailable(
                                "has no server for slot " + slot + " of shard " + shard,
                                "",
                                null)));
  }

  @Override
  public void onMoved(int shard, Endpoint server) {
    redirectTargets.put(shard, server);
  }

  @Override
  public boolean canFailOver() {
    return true;
  }

  /** Asks a server for the current slot map. */
  public CompletableFuture<SlotMap> fetchSlotMap() {
    CompletableFuture<SlotMap> candidate = new CompletableFuture<>();
    CompletableFuture<SlotMap> current =
        queryInFlight.updateAndGet(
            before -> before != null && !before.isDone() ? before : candidate);
    if (current == candidate) {
      new StaggeredRace<>(
              candidates(), this::querySlots, late -> {}, failure -> false, scheduler, STAGGER)
          .start()
          .whenComplete(
              (map, failure) -> {
                if (failure != null) {
                  candidate.completeExceptionally(failure);
                } else {
                  knownServers = map.servers();
                  candidate.complete(map);
                }
              });
      return candidate;
    }
    return current;
  }

  /** In no order, so that no server is asked more than others, nor first again if it is wrong. */
  private List<Endpoint> candidates() {
    Set<Endpoint> all = new LinkedHashSet<>(knownServers);
    all.addAll(seeds);
    List<Endpoint> shuffled = new ArrayList<>(all);
    Collections.shuffle(shuffled);
    return shuffled;
  }

  private CompletionStage<SlotMap> querySlots(Endpoint server) {
    return queries.query(server, Dialer.Role.DATA, commands -> clusterSlots(commands, server));
  }

  private static CompletionStage<SlotMap> clusterSlots(
      RedisAsyncCommands<String, String> commands, Endpoint server) {
    // The driver's own type of future never completes a stage of a method that came after Java 8.
    return commands
        .clusterSlots()
        .toCompletableFuture()
        .thenApply(reply -> SlotMap.parse(reply, server));
  }

  @Override
  public CompletionStage<Void> close() {
    return CompletableFuture.completedFuture(null);
  }
}
