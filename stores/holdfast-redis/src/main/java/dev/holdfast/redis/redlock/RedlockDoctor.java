package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.doctor.RedisDoctor;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Diagnoses a Redlock store: checks each Redis node, whether the nodes are independent, and whether
 * enough of them count towards a quorum (can vote).
 */
final class RedlockDoctor {

  private final RedlockContext redlock;
  private final RedisDoctor serverDoctor;

  RedlockDoctor(RedlockContext redlock, RedisDoctor serverDoctor) {
    this.redlock = redlock;
    this.serverDoctor = serverDoctor;
  }

  CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    RedlockOptions options = redlock.options();
    return serverDoctor
        .diagnose(
            new RedisDoctor.Limits(ttl, options.nodeTimeout(), options.longestTtl()),
            (node, name) -> RedlockContext.CHANNEL_PREFIX + redlock.key(name))
        .thenApply(findings -> options.isPlain() ? findings : withQuorum(findings));
  }

  private List<StoreFinding> withQuorum(List<StoreFinding> serverFindings) {
    List<StoreFinding> findings = new ArrayList<>(serverFindings);
    List<String> noVoteReasons =
        redlock.nodes().stream().flatMap(node -> noVoteReason(node).stream()).toList();
    int votes = redlock.nodes().size() - noVoteReasons.size();
    String detail =
        votes
            + " of "
            + redlock.nodes().size()
            + " nodes vote, "
            + redlock.quorum()
            + " are needed";
    StoreCheck quorum = new StoreCheck("quorum", "");
    findings.add(
        noVoteReasons.isEmpty()
            ? quorum.ok(detail)
            : quorum.problem(
                votes < redlock.quorum() ? Status.FAILED : Status.WARNING,
                detail + ": " + String.join("; ", noVoteReasons),
                "Without a majority, no lock is acquired or renewed.",
                "Restore unreachable nodes, replace duplicates, and wait for restarted ones."));
    for (String warning : TopologyCheck.warnings(redlock.options().redis().serverNames())) {
      findings.add(
          new StoreCheck("topology", "")
              .problem(
                  Status.WARNING,
                  warning,
                  "Fewer failures are tolerated than the number of nodes suggests.",
                  "Use three or five nodes on separate machines."));
    }
    return findings;
  }

  private static Optional<String> noVoteReason(RedlockNode node) {
    try {
      ShardConnection connection = node.connection();
      return node.hasVote(connection)
          ? Optional.empty()
          : Optional.of(node.noVoteReason(connection));
    } catch (HoldfastException down) {
      return Optional.of(node.name() + " is not connected");
    }
  }

  /**
   * Deletes the fencing counters of the temporary lock that the diagnosis used. On an unreachable
   * node, the counter expires instead.
   */
  CompletionStage<Void> cleanUp(ResourceId testLock) {
    String counter = redlock.counterKey(redlock.key(testLock.name()));
    return Futures.forEach(
            redlock.nodes(),
            node ->
                node.awaitReleases()
                    .thenCompose(released -> serverDoctor.delete(node.index(), counter)))
        .exceptionally(failure -> null);
  }
}
