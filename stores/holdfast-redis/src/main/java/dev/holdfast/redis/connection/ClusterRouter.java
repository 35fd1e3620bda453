package dev.holdfast.redis.connection;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.spi.Endpoint;
import io.lettuce.core.cluster.SlotHash;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Routes keys by their slot, over the wires that the shards use too. Links are made on demand. The
 * slot map is cached until a link fails, which it also does on {@code MOVED}; callers retry.
 *
 * <p>Called on any thread. A race can leave an outdated map, which costs one more failed call.
 */
final class ClusterRouter implements KeyRouter {

  private final ClusterPrimaries primaries;
  private final Wires wires;
  private final Map<Endpoint, Link> links = new ConcurrentHashMap<>();
  private final Events events = new Events();
  private volatile @Nullable SlotMap cached;

  ClusterRouter(ClusterPrimaries primaries, Wires wires) {
    this.primaries = primaries;
    this.wires = wires;
  }

  private static int slot(String key) {
    return SlotHash.getSlot(key.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public CompletionStage<Link> link(String key) {
    int slot = slot(key);
    return map(false)
        .thenCompose(
            map ->
                map.primary(slot)
                    .map(this::linkTo)
                    .orElseGet(
                        () -> failedFuture(new LinkDownException("no server has slot " + slot))))
        .whenComplete(
            (link, failure) -> {
              if (failure != null) {
                cached = null;
              }
            });
  }

  @Override
  public CompletionStage<List<Link>> all(boolean refresh) {
    return map(refresh)
        .thenCompose(
            map -> {
              List<CompletableFuture<Link>> each =
                  map.ranges().stream()
                      .sorted(Comparator.comparingInt(SlotMap.Range::first))
                      .map(SlotMap.Range::primary)
                      .distinct()
                      .map(server -> linkTo(server).toCompletableFuture())
                      .toList();
              return CompletableFuture.allOf(each.toArray(CompletableFuture<?>[]::new))
                  .thenApply(done -> each.stream().map(CompletableFuture::join).toList());
            });
  }

  private CompletionStage<SlotMap> map(boolean refresh) {
    SlotMap known = cached;
    if (known != null && !refresh) {
      return completedFuture(known);
    }
    return primaries
        .map()
        .thenApply(
            map -> {
              cached = map;
              return map;
            });
  }

  private CompletionStage<Link> linkTo(Endpoint server) {
    Link present = links.get(server);
    if (present != null && !present.isDown()) {
      return completedFuture(present);
    }
    return wires
        .link(server, 0, events, events)
        .thenApply(
            made -> {
              Link kept =
                  links.merge(server, made, (first, second) -> first.isDown() ? second : first);
              if (kept != made) {
                made.fail(new LinkDownException("another connection was established first"));
              }
              return kept;
            });
  }

  private final class Events implements Link.Listener, Link.Redirects {
    @Override
    public void onMessage(String channel, String message) {
      // These links have watchers only.
    }

    @Override
    public void onDown(Link link) {
      if (links.remove(link.server(), link)) {
        cached = null;
      }
    }

    @Override
    public void moved(Endpoint server) {
      cached = null;
    }

    @Override
    public CompletionStage<Wire> join(Endpoint server, Link link) {
      return wires.join(server, link);
    }
  }
}
