package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Renews a session's etcd lease once. A former cluster leader that resumes after a pause may
 * wrongly report a live lease as expired. An expiry is therefore verified by reading the session's
 * key; if the key still exists, the renewal is retried on the next cluster member.
 */
public final class KeepAlive {

  private final Cluster cluster;
  private final long lease;
  private final @Nullable Consumer<Long> onLateResponse;

  /** Creates a keep-alive that is cancelled when it times out. */
  public KeepAlive(Cluster cluster, long lease) {
    this.cluster = cluster;
    this.lease = lease;
    this.onLateResponse = null;
  }

  /**
   * Creates a keep-alive whose call stays open for a while after it times out, so that a late
   * response still counts.
   *
   * @param onLateRenewal runs on the network thread if a late response confirms the renewal
   */
  public KeepAlive(Cluster cluster, long lease, Runnable onLateRenewal) {
    this.cluster = cluster;
    this.lease = lease;
    this.onLateResponse =
        seconds -> {
          if (seconds > 0) {
            onLateRenewal.run();
          }
        };
  }

  /**
   * Renews the lease and returns its remaining seconds, or 0 if it has expired. The timeout applies
   * to each etcd call.
   */
  public CompletableFuture<Long> renewAndGetSeconds(Duration timeout) {
    return renew(timeout)
        .thenCompose(seconds -> seconds > 0 ? completed(seconds) : verifyExpiry(timeout));
  }

  private CompletableFuture<Long> verifyExpiry(Duration timeout) {
    return cluster
        .rpcClient()
        .callRoundRobin(Rpcs.read(Op.getMetadata(cluster.keys().session(lease))), timeout)
        .thenCompose(
            response -> response.results().get(0).keys().isEmpty() ? completed(0) : renew(timeout));
  }

  private CompletableFuture<Long> renew(Duration timeout) {
    return cluster.keepAlive(lease, timeout, onLateResponse);
  }

  private static CompletableFuture<Long> completed(long seconds) {
    return CompletableFuture.completedFuture(seconds);
  }
}
