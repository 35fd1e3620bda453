package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.EntryText;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The entry of one request that holds, which is written again to change what it says. It keeps the
 * revision at which it was created, and so its place before all who wait.
 */
final class HeldEntry {

  private final Parts parts;
  private final EtcdSession session;
  private final RequestId id;
  private final Look look;
  private final long deadlineNanos;

  HeldEntry(Parts parts, EtcdSession session, ResourceId resource, RequestId id) {
    this.parts = parts;
    this.session = session;
    this.id = id;
    this.look = new Look(parts, resource);
    this.deadlineNanos = parts.calls().deadline();
  }

  /** Empty if the request holds nothing; fails if the session has ended. */
  CompletableFuture<Optional<Entry>> read() {
    return look.read(session, deadlineNanos)
        .thenApply(
            line ->
                line.find(id)
                    .filter(
                        entry -> line.holds(id) || session.wasGranted(id, entry.createRevision())));
  }

  /** Writes the entry if it is as it was read; else the answer has it as it is, if it still is. */
  CompletableFuture<TxnAnswer> write(Entry read, EntryText text) {
    return parts
        .calls()
        .repeat(
            Rpcs.txn(
                List.of(Compare.writtenAt(read.key(), read.modRevision())),
                List.of(Op.put(read.key(), text.format(), read.session())),
                List.of(Op.look(read.key()))),
            deadlineNanos);
  }
}
