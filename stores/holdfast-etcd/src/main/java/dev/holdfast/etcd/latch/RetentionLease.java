package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.wire.Rpcs;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The etcd lease that retains the result of a latch that has reached zero, for at least a day. It
 * is never renewed, and outlives the client.
 */
final class RetentionLease {

  /** The minimum retention. */
  private static final Duration RETENTION = Duration.ofDays(1);

  private record Granted(long lease, long usableUntilNanos) {}

  private final Cluster cluster;
  private final AtomicReference<@Nullable Granted> granted = new AtomicReference<>();

  RetentionLease(Cluster cluster) {
    this.cluster = cluster;
  }

  /** A lease with at least a day left. */
  CompletableFuture<Long> lease(long deadlineNanos) {
    Granted cached = granted.get();
    if (cached != null && cluster.context().time().nanos() - cached.usableUntilNanos() < 0) {
      return CompletableFuture.completedFuture(cached.lease());
    }
    long lease = Rpcs.newLeaseId();
    Granted fresh = new Granted(lease, cluster.context().time().nanos() + RETENTION.toNanos());
    return cluster
        .rpcClient()
        // New results are attached to the lease for one day, and the last of them must be retained
        // for one more day.
        .callOnce(Rpcs.grant(lease, RETENTION.multipliedBy(2)), deadlineNanos)
        .thenApply(seconds -> {
          granted.set(fresh);
          return lease;
        });
  }

  /** Discards a lease that was revoked. */
  void invalidate(long lease) {
    Granted cached = granted.get();
    if (cached != null && cached.lease() == lease) {
      granted.compareAndSet(cached, null);
    }
  }
}
