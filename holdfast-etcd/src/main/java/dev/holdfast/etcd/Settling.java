package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SettleAnswer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Bounds the lease of one request: writes the bound into its entry, once. etcd itself ends keys
 * only together with a lease, and the entry has to end with the session's; so the client deletes it
 * when its bound has passed; and in case that it does not, so does whoever waits, counted from when
 * it saw the bound: see {@link Bounds}.
 */
final class Settling {

  private final Parts parts;
  private final EtcdSession session;
  private final RequestId id;
  private final HeldEntry entry;

  Settling(Parts parts, EtcdSession session, ResourceId resource, RequestId id) {
    this.parts = parts;
    this.session = session;
    this.id = id;
    this.entry = new HeldEntry(parts, session, resource, id);
  }

  CompletableFuture<SettleAnswer> settle(Duration leaseTime) {
    return entry
        .read()
        .thenCompose(
            own -> {
              if (own.isEmpty()) {
                return CompletableFuture.completedFuture(SettleAnswer.NOT_HOLDING);
              }
              return own.get().text().bound().isPresent()
                  ? CompletableFuture.completedFuture(settled(own.get(), leaseTime))
                  : write(own.get(), leaseTime);
            });
  }

  private CompletableFuture<SettleAnswer> write(Entry own, Duration leaseTime) {
    return entry
        .write(own, own.text().bounded(leaseTime, parts.context.time().wallMillis()))
        // If the entry was rewritten meanwhile, the bound may still be missing.
        .thenCompose(
            answer ->
                answer.held()
                    ? CompletableFuture.completedFuture(settled(own, leaseTime))
                    : settle(leaseTime));
  }

  /**
   * It ends here as well, so that it does though nobody waits: some only try. The engine counts
   * from when it has asked, and so knows before that the lease is over.
   */
  private SettleAnswer settled(Entry own, Duration leaseTime) {
    session.endLater(
        id,
        Bounds.nanos(leaseTime),
        Rpcs.txn(
            List.of(Compare.createdAt(own.key(), own.createRevision())),
            List.of(Op.delete(own.key())),
            List.of()));
    return SettleAnswer.SETTLED;
  }
}
