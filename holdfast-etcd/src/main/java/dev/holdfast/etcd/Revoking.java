package dev.holdfast.etcd;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Futures;
import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.layout.RevocationText;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Notes beside a holder's session that its lease is to be given up. The note hangs on the session's
 * lease, and is written only while the entry is the one that was meant.
 */
final class Revoking {

  private final Parts parts;
  private final Look look;
  private final long deadlineNanos;

  Revoking(Parts parts, ResourceId resource) {
    this.parts = parts;
    this.look = new Look(parts, resource);
    this.deadlineNanos = parts.calls().deadline();
  }

  CompletableFuture<RevokeAnswer> run(long sequence, OptionalLong token, boolean force) {
    RevocationText text = new RevocationText(look.resource, token, force, parts.party("", ""));
    return parts
        .calls()
        .repeat(Rpcs.read(look.whole()), deadlineNanos)
        .thenCompose(
            answer -> {
              Line line = look.line(answer.steps(), 0);
              Optional<Entry> hold = line.minimumHold(sequence);
              if (hold.isPresent()) {
                return endMinimum(hold.get())
                    .thenCompose(changed -> run(sequence, token, force))
                    .thenApply(
                        rest ->
                            rest instanceof RevokeAnswer.NotHeld ? RevokeAnswer.HOLD_ENDED : rest);
              }
              Optional<Entry> holder =
                  line.holders().stream()
                      .filter(
                          entry ->
                              entry.createRevision() == sequence
                                  && entry.text().minimum().isEmpty())
                      .findFirst();
              if (holder.isEmpty()) {
                return CompletableFuture.completedFuture(new RevokeAnswer.NotHeld());
              }
              return parts.keys.isShared() && holder.get().text().request().isEmpty()
                  ? foreign(holder.get(), force)
                  : note(holder.get(), text.format());
            });
  }

  /** Returns the entry to its holder's session, or deletes it if the holder is gone. */
  private CompletableFuture<Boolean> endMinimum(Entry entry) {
    HoldLeases leases = new HoldLeases(parts, deadlineNanos);
    if (entry.owner() == 0) {
      return leases.delete(entry);
    }
    return leases
        .move(entry, entry.text().withMinimum(Optional.empty()), entry.owner())
        .exceptionallyCompose(
            failure ->
                CallFailedException.saysNoLease(failure)
                    ? leases.delete(entry)
                    : CompletableFuture.failedFuture(failure));
  }

  /** Another program holds it, which reads no notes. */
  private CompletableFuture<RevokeAnswer> foreign(Entry holder, boolean force) {
    return force
        ? CompletableFuture.completedFuture(new RevokeAnswer.Noted(holder.id(), false))
        : CompletableFuture.failedFuture(
            parts.errors.plainly(
                "its holder is another program, which can't be asked to give it up;"
                    + " RevokeMode.FORCE takes it away, and that program does not hear of it",
                look.resource.name()));
  }

  private CompletableFuture<RevokeAnswer> note(Entry holder, String text) {
    String key = parts.keys.revocation(holder.session(), holder.id());
    return parts
        .calls()
        .repeat(
            Rpcs.txn(
                List.of(Compare.createdAt(holder.key(), holder.createRevision())),
                List.of(Op.get(key), Op.put(key, text, holder.session())),
                List.of()),
            deadlineNanos)
        .handle(
            (answer, failure) -> {
              if (failure != null) {
                if (CallFailedException.saysNoLease(failure)) {
                  return new RevokeAnswer.NotHeld();
                }
                throw new CompletionException(Futures.cause(failure));
              }
              if (!answer.held()) {
                return new RevokeAnswer.NotHeld();
              }
              Optional<String> before = answer.steps().get(0).key().map(KeyValue::value);
              return new RevokeAnswer.Noted(holder.id(), before.equals(Optional.of(text)));
            });
  }
}
