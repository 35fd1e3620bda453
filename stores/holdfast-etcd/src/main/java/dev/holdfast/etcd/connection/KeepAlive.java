package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Renews a lease once. A deposed leader that was paused may report a live lease as expired, so that
 * answer is verified against the session's key, and the renewal retried on the next member.
 */
public final class KeepAlive {

  private final Cluster cluster;
  private final long lease;

  /** Prepares a renewal. */
  public KeepAlive(Cluster cluster, long lease) {
    this.cluster = cluster;
    this.lease = lease;
  }

  /** The remaining seconds; 0 if the lease has expired. The limit applies to each call. */
  public CompletableFuture<Long> secondsLeft(Duration limit) {
    return renew(limit).thenCompose(seconds -> seconds > 0 ? now(seconds) : doubted(limit));
  }

  private CompletableFuture<Long> doubted(Duration limit) {
    return cluster
        .calls()
        .inTurn(Rpcs.read(Op.look(cluster.keys().session(lease))), limit)
        .thenCompose(answer -> answer.steps().get(0).keys().isEmpty() ? now(0) : renew(limit));
  }

  private CompletableFuture<Long> renew(Duration limit) {
    return cluster.calls().inTurn(Rpcs.keepAlive(lease), limit);
  }

  private static CompletableFuture<Long> now(long seconds) {
    return CompletableFuture.completedFuture(seconds);
  }
}
