package dev.holdfast.redis.topology;

import dev.holdfast.redis.topology.SentinelQuorumQuery.Vote;
import dev.holdfast.spi.Endpoint;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the votes of the sentinels in the address. Thread-safe, and runs on network threads. */
public final class SentinelWitnesses implements Witnesses {

  private final SentinelQuorumQuery query;
  private final List<Endpoint> sentinels;

  // Includes dead ones, which may only be cut off. Written by whichever reply is the latest.
  private volatile int replicas = 1;

  public SentinelWitnesses(SentinelQuorumQuery query, List<Endpoint> sentinels) {
    this.query = query;
    this.sentinels = sentinels;
  }

  @Override
  public CompletionStage<Boolean> confirm(Endpoint server) {
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    List<Vote> votes = new CopyOnWriteArrayList<>();
    AtomicInteger pending = new AtomicInteger(sentinels.size());
    for (Endpoint sentinel : sentinels) {
      query
          .vote(sentinel, server)
          .whenComplete((vote, unreachable) -> {
            if (vote != null) {
              vote.replicas().ifPresent(count -> replicas = count);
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

  @Override
  public int replicasOf(Endpoint server) {
    return replicas;
  }

  @Override
  public String describeMissingVotes() {
    return "a majority of the sentinels confirm that it is the primary. If most sentinels are up,"
        + " list them all in the address, or allow SENTINEL CKQUORUM";
  }
}
