package dev.holdfast.etcd;

import dev.holdfast.etcd.EtcdSession.Place;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Takes one request back. Its entry's key is named together with the revision at which it was
 * created; so nothing else can be deleted, however late this arrives.
 */
final class Releasing {

  private final Parts parts;
  private final EtcdSession session;
  private final ResourceId resource;
  private final RequestId id;
  private final KeyRange range;
  private final @Nullable MinimumHold hold;
  private final long deadlineNanos;

  Releasing(Parts parts, EtcdSession session, ResourceId resource, RequestId id) {
    this.parts = parts;
    this.session = session;
    this.resource = resource;
    this.id = id;
    this.hold = session.minimumHold(id);
    this.range = parts.keys.requests(resource);
    this.deadlineNanos = parts.calls().deadline();
  }

  CompletionStage<ReleaseAnswer> release() {
    parts.queues.leave(resource, id);
    // An entry that arrives after its deletion would stay.
    return session
        .fence()
        .clear(deadlineNanos)
        .thenCompose(
            epoch -> {
              if (epoch == Fence.GONE) {
                throw new SessionGoneException();
              }
              return detachOrDelete();
            });
  }

  private CompletableFuture<ReleaseAnswer> detachOrDelete() {
    return hold == null
        ? delete()
        : hold.detach()
            .thenCompose(
                detached ->
                    detached
                        ? CompletableFuture.completedFuture(ended(Outcome.RELEASED, false))
                        : delete());
  }

  private CompletableFuture<ReleaseAnswer> delete() {
    Place place = session.place(id);
    return place == null ? findAndDelete() : delete(session.keyOf(resource, id), place.created());
  }

  /** What an operator takes away, or what had no answer when it was asked for. */
  private CompletableFuture<ReleaseAnswer> findAndDelete() {
    return new Look(parts, resource)
        .read(session, deadlineNanos)
        .thenCompose(
            line ->
                line.find(id)
                    .map(entry -> delete(entry.key(), entry.createRevision()))
                    .orElseGet(
                        () ->
                            CompletableFuture.completedFuture(
                                ended(Outcome.NOT_HOLDING, !line.holders().isEmpty()))));
  }

  private CompletableFuture<ReleaseAnswer> delete(String key, long created) {
    return parts
        .calls()
        .once(
            Rpcs.txn(
                List.of(Compare.createdAt(key, created)),
                List.of(Op.delete(key), anyOther()),
                List.of(Op.look(parts.keys.session(session.lease())), anyOther())),
            deadlineNanos)
        .thenApply(this::deleted);
  }

  private ReleaseAnswer deleted(TxnAnswer answer) {
    if (!answer.held() && answer.steps().get(0).keys().isEmpty()) {
      throw new SessionGoneException();
    }
    return ended(answer.held() ? Outcome.RELEASED : Outcome.NOT_HOLDING, heldByOther(answer, 1));
  }

  private ReleaseAnswer ended(Outcome outcome, boolean heldByOther) {
    session.forget(id);
    session.slots().free(id);
    return new ReleaseAnswer(outcome, heldByOther);
  }

  /** Whoever is the oldest holds, so that there is a holder if there is an entry. */
  private static boolean heldByOther(TxnAnswer answer, int step) {
    return !answer.steps().get(step).keys().isEmpty();
  }

  /** The number of permits stands below the same prefix, and before all requests. */
  private Op anyOther() {
    return Op.any(new KeyRange(range.first() + '!', range.end()));
  }

  /** The session has ended: it is left to tell whether somebody else holds the resource. */
  CompletionStage<ReleaseAnswer> afterEnd() {
    return parts
        .calls()
        .repeat(Rpcs.read(anyOther()), deadlineNanos)
        .thenApply(answer -> new ReleaseAnswer(Outcome.GONE, heldByOther(answer, 0)));
  }
}
