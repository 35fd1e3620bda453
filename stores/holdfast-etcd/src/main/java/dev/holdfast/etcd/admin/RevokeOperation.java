package dev.holdfast.etcd.admin;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.hold.MinimumHoldLeases;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.RevocationValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.support.Futures;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Revokes a held lock by writing a revocation notice: a key that the holder's session watches. The
 * notice is attached to the holder's etcd lease, and is written only if the holder's queue entry
 * still exists.
 */
public final class RevokeOperation {

  private final Cluster cluster;
  private final ResourceId resource;
  private final long deadlineNanos;

  public RevokeOperation(Cluster cluster, ResourceId resource) {
    this.cluster = cluster;
    this.resource = resource;
    this.deadlineNanos = cluster.rpcClient().deadline();
  }

  /**
   * Revokes a grant, identified by its sequence. If the grant has a minimum hold, that is ended
   * first.
   */
  public CompletableFuture<RevokeAnswer> run(long sequence, OptionalLong token, boolean force) {
    RevocationValue notice =
        new RevocationValue(resource, token, force, EntryValue.clientIdentity(cluster.context()));
    return new QueueInspector(cluster, deadlineNanos)
        .read(resource)
        .thenCompose(queue -> {
          Optional<QueueEntry> minimumHold = queue.minimumHoldEntry(sequence);
          if (minimumHold.isPresent()) {
            return endMinimumHold(minimumHold.get())
                .thenCompose(changed -> run(sequence, token, force))
                .thenApply(result ->
                    result instanceof RevokeAnswer.NotHeld ? new RevokeAnswer.HoldEnded() : result);
          }
          Optional<QueueEntry> holder = queue.revocableHolder(sequence);
          if (holder.isEmpty()) {
            return CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
          }
          return cluster.keys().isConcurrencyLayout() && holder.get().value().request().isEmpty()
              ? revokeForeignHolder(holder.get(), force)
              : writeNotice(holder.get(), notice.format());
        });
  }

  /**
   * Ends a minimum hold, which keeps a lock held for a minimum time even after its release. Moves
   * the entry back to the etcd lease of its holder's session, or deletes it if the holder is gone.
   */
  private CompletableFuture<Boolean> endMinimumHold(QueueEntry entry) {
    MinimumHoldLeases leases = new MinimumHoldLeases(cluster, deadlineNanos);
    if (entry.owner() == 0) {
      return leases.delete(entry);
    }
    return leases
        .move(entry, entry.value().withMinimumHold(Optional.empty()), entry.owner())
        .exceptionallyCompose(failure ->
            CallFailedException.isLeaseNotFound(failure)
                ? leases.delete(entry)
                : CompletableFuture.failedFuture(failure));
  }

  /**
   * A holder in another program does not read revocation notices, so it can only be revoked by
   * force. The result is then {@code Noted} (revocation recorded), although nothing is written.
   */
  private CompletableFuture<RevokeAnswer> revokeForeignHolder(QueueEntry holder, boolean force) {
    return force
        ? CompletableFuture.completedFuture(new RevokeAnswer.Noted(holder.id(), false))
        : CompletableFuture.failedFuture(
            cluster
                .errors()
                .invalidRequest(
                    "its holder is another program, which cannot be notified;"
                        + " RevokeMode.FORCE frees the lock without notifying it",
                    resource.name()));
  }

  private CompletableFuture<RevokeAnswer> writeNotice(QueueEntry holder, String notice) {
    String key = cluster.keys().revocation(holder.session(), holder.id());
    return cluster
        .rpcClient()
        .callWithRetry(
            Rpcs.txn(
                List.of(Compare.createdAt(holder.key(), holder.sequence())),
                List.of(Op.get(key), Op.put(key, notice, holder.session())),
                List.of()),
            deadlineNanos)
        .handle((response, failure) -> {
          if (failure != null) {
            if (CallFailedException.isLeaseNotFound(failure)) {
              return new RevokeAnswer.NotHeld();
            }
            throw new CompletionException(Futures.cause(failure));
          }
          if (!response.succeeded()) {
            return new RevokeAnswer.NotHeld();
          }
          Optional<String> previousNotice = response.results().get(0).key().map(KeyValue::value);
          boolean alreadyRecorded = previousNotice.equals(Optional.of(notice));
          return new RevokeAnswer.Noted(holder.id(), alreadyRecorded);
        });
  }
}
