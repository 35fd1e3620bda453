package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.connection.RedisDoctor;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Checks each node, and whether the nodes are independent and can vote. */
final class RedlockDoctor {

  private final RedlockParts parts;
  private final RedisDoctor servers;

  RedlockDoctor(RedlockParts parts, RedisDoctor servers) {
    this.parts = parts;
    this.servers = servers;
  }

  CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    RedlockOptions options = parts.options();
    return servers
        .diagnose(
            new RedisDoctor.Limits(ttl, options.nodeTimeout(), options.longestTtl()),
            (node, name) -> RedlockParts.CHANNELS + parts.key(name))
        .thenApply(found -> options.isPlain() ? found : withQuorum(found));
  }

  private List<StoreFinding> withQuorum(List<StoreFinding> ofServers) {
    List<StoreFinding> found = new ArrayList<>(ofServers);
    List<String> absent =
        parts.nodes().stream().flatMap(node -> withoutVote(node).stream()).toList();
    int votes = parts.nodes().size() - absent.size();
    String detail =
        votes + " of " + parts.nodes().size() + " nodes vote, " + parts.quorum() + " are needed";
    StoreCheck quorum = new StoreCheck("quorum", "");
    found.add(
        absent.isEmpty()
            ? quorum.ok(detail)
            : quorum.problem(
                votes < parts.quorum() ? Status.FAILED : Status.WARNING,
                detail + ": " + String.join("; ", absent),
                "Without a majority, no lock is acquired or renewed.",
                "Restore unreachable nodes, replace duplicates, and wait for restarted ones."));
    for (String warning : Layout.warnings(parts.options().redis().serverNames())) {
      found.add(
          new StoreCheck("topology", "")
              .problem(
                  Status.WARNING,
                  warning,
                  "Fewer failures are tolerated than the number of nodes suggests.",
                  "Use three or five nodes on separate machines."));
    }
    return found;
  }

  private static Optional<String> withoutVote(Node node) {
    try {
      Link link = node.link();
      return node.votes(link) ? Optional.empty() : Optional.of(node.voteless(link));
    } catch (HoldfastException down) {
      return Optional.of(node.name() + " is not connected");
    }
  }

  /** Deletes the lock's token counters. On an unreachable node, the counter expires instead. */
  CompletionStage<Void> cleanUp(ResourceId scratch) {
    String counter = parts.counter(parts.key(scratch.name()));
    return Futures.forEach(
            parts.nodes(),
            node -> node.freed().thenCompose(freed -> servers.delete(node.index(), counter)))
        .exceptionally(failure -> null);
  }
}
