package dev.holdfast.redis.topology;

import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.redis.topology.SentinelQuorumQuery.Vote;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Confirms that a server under Sentinel has not been replaced. A primary that is cut off does not
 * find that out, and would renew sessions for as long as the partition lasts.
 *
 * <p>Either of two proofs is enough, so neither dead sentinels nor dead replicas alone cost a
 * lease: a majority of the sentinels names the server, or every replica has acknowledged its last
 * write. One replica would not do, because the sentinels may have promoted another.
 *
 * <p>Thread-safe, and runs on network threads and the timer.
 */
public final class PrimaryConfirmation {

  /** Replicas acknowledge once a second. */
  private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();

  private static final Duration REPLICAS_WAIT = Duration.ofMillis(1_500);

  private final SentinelQuorumQuery query;
  private final List<Endpoint> sentinels;
  private final RedisErrors errors;
  private final StoreContext context;

  // Includes dead ones, which may only be cut off. Written by whichever reply is the latest.
  private volatile int replicasKnownToSentinels = 1;

  public PrimaryConfirmation(
      SentinelQuorumQuery query, RedisOptions options, RedisErrors errors, StoreContext context) {
    this.query = query;
    this.sentinels = options.endpoints();
    this.errors = errors;
    this.context = context;
  }

  CompletionStage<Void> confirm(
      Endpoint server, Supplier<CompletionStage<ServerInfo>> replication) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    CompletionStage<Boolean> bySentinels = askSentinels(server);
    long deadlineNanos = context.time().nanos() + REPLICAS_WAIT.toNanos();
    CompletionStage<Boolean> byReplicas =
        replication
            .get()
            .thenCompose(
                info -> awaitReplicas(replication, info.replicationOffset(), deadlineNanos, result))
            .exceptionally(failure -> false);
    for (CompletionStage<Boolean> proof : List.of(bySentinels, byReplicas)) {
      proof.thenAccept(confirmed -> {
        if (confirmed) {
          result.complete(null);
        }
      });
    }
    bySentinels.thenAcceptBoth(
        byReplicas,
        (sentinelsConfirm, replicasConfirm) -> {
          if (!sentinelsConfirm && !replicasConfirm) {
            result.completeExceptionally(
                errors
                    .forServer(server)
                    .unavailable(
                        "may have been replaced: neither a majority of the sentinels nor all its"
                            + " replicas confirm that it is the primary. If most sentinels are up, list"
                            + " them all in the address, or allow SENTINEL CKQUORUM",
                        "",
                        null));
          }
        });
    return result;
  }

  private CompletionStage<Boolean> askSentinels(Endpoint server) {
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    List<Vote> votes = new CopyOnWriteArrayList<>();
    AtomicInteger pending = new AtomicInteger(sentinels.size());
    for (Endpoint sentinel : sentinels) {
      query
          .vote(sentinel, server)
          .whenComplete((vote, unreachable) -> {
            if (vote != null) {
              vote.replicas().ifPresent(count -> replicasKnownToSentinels = count);
              votes.add(vote);
            }
            boolean last = pending.decrementAndGet() == 0;
            if (isMajority(votes)) {
              confirmed.complete(true);
            } else if (last) {
              confirmed.complete(speaksForMajority(votes));
            }
          });
    }
    return confirmed;
  }

  private boolean isMajority(List<Vote> votes) {
    return votes.stream().filter(it -> it.namesServer() && it.hasQuorum().orElse(true)).count()
        > sentinels.size() / 2;
  }

  /** A sentinel that reaches most of its peers learns of their failover within two seconds. */
  private static boolean speaksForMajority(List<Vote> votes) {
    return votes.stream().allMatch(Vote::namesServer)
        && votes.stream().anyMatch(it -> it.hasQuorum().orElse(false));
  }

  private CompletionStage<Boolean> awaitReplicas(
      Supplier<CompletionStage<ServerInfo>> replication,
      long offset,
      long deadlineNanos,
      CompletableFuture<Void> result) {
    CompletableFuture<Void> delay = new CompletableFuture<>();
    var _ = context.scheduler().schedule(() -> delay.complete(null), POLL_NANOS);
    return delay.thenCompose(due ->
        result.isDone() || context.time().nanos() - deadlineNanos > 0
            ? CompletableFuture.completedFuture(false)
            : replication
                .get()
                .thenCompose(info ->
                    !info.replica()
                            && info.replicasAt(offset)
                                >= Math.max(replicasKnownToSentinels, info.replicas())
                        ? CompletableFuture.completedFuture(true)
                        : awaitReplicas(replication, offset, deadlineNanos, result)));
  }
}
