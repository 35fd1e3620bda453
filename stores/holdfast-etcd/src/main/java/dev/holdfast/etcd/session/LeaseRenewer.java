package dev.holdfast.etcd.session;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.KeepAlive;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Renews a session's etcd lease, and also accepts responses that arrive after their timeout. A
 * backlog of watch events can delay every response; the client would otherwise give up a session
 * that is still alive in etcd.
 *
 * <p>A renewal still fails at its timeout, so that the retry can go to another member. If its
 * response arrives late, it completes a later renewal instead. {@link #renewedFrom} then returns
 * the send time of the earlier renewal.
 *
 * <p>Thread-safe. State is written only on the serial executor.
 */
final class LeaseRenewer {

  private final Cluster cluster;
  private final long lease;
  private final Serial serial = new Serial();

  // Confined to the serial executor: renewals that have no result yet.
  private final List<CompletableFuture<Boolean>> pending = new ArrayList<>();
  // Confined to the serial executor: whether the newest confirmation arrived while no renewal was
  // pending.
  private boolean confirmationUnreported;
  // Read by any thread: the send time of the newest keep-alive that etcd has confirmed.
  private volatile long confirmedSentNanos;

  LeaseRenewer(Cluster cluster, long lease) {
    this.cluster = cluster;
    this.lease = lease;
    // Earlier than any keep-alive. Never reported, because a renewal succeeds only after a
    // confirmation.
    this.confirmedSentNanos = cluster.context().time().nanos() - 1;
  }

  /** Sends a keep-alive. Returns whether the lease is alive. */
  CompletableFuture<Boolean> renew(Duration timeout) {
    long sentNanos = cluster.context().time().nanos();
    CompletableFuture<Boolean> alive = new CompletableFuture<>();
    serial.run(() -> pending.add(alive));
    var _ =
        new KeepAlive(cluster, lease, () -> serial.run(() -> onConfirmed(sentNanos)))
            .renewAndGetSeconds(timeout)
            .whenComplete((seconds, failure) ->
                serial.run(() -> {
                  if (failure != null) {
                    onFailed(alive, failure);
                  } else {
                    if (seconds > 0) {
                      onConfirmed(sentNanos);
                    }
                    alive.complete(seconds > 0);
                  }
                  pending.removeIf(CompletableFuture::isDone);
                }));
    return alive;
  }

  /** Completes all pending renewals, unless a newer keep-alive has been confirmed already. */
  private void onConfirmed(long sentNanos) {
    if (sentNanos - confirmedSentNanos > 0) {
      confirmedSentNanos = sentNanos;
      confirmationUnreported = pending.isEmpty();
      pending.forEach(alive -> alive.complete(true));
      pending.clear();
    }
  }

  /** Fails a renewal, unless an unreported late confirmation can complete it instead. */
  private void onFailed(CompletableFuture<Boolean> alive, Throwable failure) {
    if (confirmationUnreported && CallFailedException.isTransient(failure) && !alive.isDone()) {
      confirmationUnreported = false;
      alive.complete(true);
    } else {
      alive.completeExceptionally(failure);
    }
  }

  /** Returns the time from which the TTL counts; see {@link StoreSession#renewedFrom}. */
  long renewedFrom(long sentNanos) {
    long confirmedNanos = confirmedSentNanos;
    return confirmedNanos - sentNanos < 0 ? confirmedNanos : sentNanos;
  }
}
