package dev.holdfast.redis.topology;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.OneShotQueries;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.StaggeredRace;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Locates the primaries of a Cluster with {@code CLUSTER SLOTS}.
 *
 * <p>Any server can respond, but its slot map may be outdated. The map is therefore fetched for
 * each connection attempt. If the map points to the wrong server, that server replies {@code
 * MOVED}, and the redirect's target is used for the next attempt only.
 */
public final class ClusterPrimaryLocator implements PrimaryLocator {

  private static final Duration NEXT_SERVER_DELAY = Duration.ofMillis(300);

  private final OneShotQueries queries;
  private final RedisErrors errors;
  private final Scheduler scheduler;
  private final List<Endpoint> seeds;
  private final Map<Integer, Integer> slotByShard = new ConcurrentHashMap<>();

  /** Targets of {@code MOVED} redirects, by shard. */
  private final Map<Integer, Endpoint> redirectTargets = new ConcurrentHashMap<>();

  /** The latest query, which all shards share while it is in flight. */
  private final AtomicReference<@Nullable CompletableFuture<SlotMap>> latestQuery =
      new AtomicReference<>();

  private final ClusterWitnesses witnesses = new ClusterWitnesses(this::querySlots);
  private final PrimaryConfirmation confirmation;

  public ClusterPrimaryLocator(
      OneShotQueries queries, RedisErrors errors, StoreContext context, List<Endpoint> seeds) {
    this.queries = queries;
    this.errors = errors;
    this.scheduler = context.scheduler();
    this.seeds = seeds;
    this.confirmation = new PrimaryConfirmation(witnesses, errors, context);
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
        .thenApply(map ->
            map.primary(slot)
                .orElseThrow(() ->
                    errors.unavailable(
                        "has no server for slot " + slot + " of shard " + shard, "", null)));
  }

  @Override
  public void onMoved(int shard, Endpoint server) {
    redirectTargets.put(shard, server);
  }

  @Override
  public CompletionStage<Void> confirm(
      Endpoint server, Supplier<CompletionStage<ServerInfo>> replication, Duration patience) {
    return confirmation.confirm(server, replication, patience);
  }

  @Override
  public boolean canFailOver() {
    return true;
  }

  /** Fetches the current slot map from any server. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public CompletableFuture<SlotMap> fetchSlotMap() {
    CompletableFuture<SlotMap> candidate = new CompletableFuture<>();
    CompletableFuture<SlotMap> current =
        latestQuery.updateAndGet(before -> before != null && !before.isDone() ? before : candidate);
    if (current == candidate) {
      new StaggeredRace<>(
              candidates(),
              this::querySlots,
              unusedMap -> {},
              failure -> false,
              scheduler,
              NEXT_SERVER_DELAY)
          .start()
          .whenComplete((map, failure) -> {
            if (failure != null) {
              candidate.completeExceptionally(failure);
            } else {
              witnesses.onSlotMap(map);
              candidate.complete(map);
            }
          });
      return candidate;
    }
    return current;
  }

  /**
   * Returns the servers to query, shuffled to spread the load and to avoid always querying the same
   * outdated server first.
   */
  private List<Endpoint> candidates() {
    Set<Endpoint> all = new LinkedHashSet<>(witnesses.knownServers());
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
    // Convert the future first: on Lettuce's own future type, the CompletionStage methods added
    // after Java 8 return stages that never complete.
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
