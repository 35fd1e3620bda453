package dev.holdfast.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.EntryText;
import dev.holdfast.etcd.layout.EntryText.Minimum;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The minimum hold of one request. A key has one lease, so the entry is attached to whichever ends
 * later: the session's, or one that lasts for the minimum. A renewal that promises more than the
 * latter counts only once the entry is back on the session's lease.
 *
 * <p>Operations run one after the other, on etcd's threads. Each write compares the entry's
 * revision, so that a late copy of an earlier one has no effect.
 */
final class MinimumHold {

  private final Parts parts;
  private final EtcdSession session;
  private final ResourceId resource;
  private final RequestId id;
  private final String key;
  private final long created;
  private final AtomicReference<CompletableFuture<?>> last =
      new AtomicReference<>(completedFuture(true));
  // Confined to the running operation.
  private long endNanos;
  // The earliest end of a hold's lease that the entry may be attached to. Also read by renewals.
  private volatile OptionalLong expiryNanos = OptionalLong.empty();

  MinimumHold(Parts parts, EtcdSession session, ResourceId resource, RequestId id, long created) {
    this.parts = parts;
    this.session = session;
    this.resource = resource;
    this.id = id;
    this.key = session.keyOf(resource, id);
    this.created = created;
    this.endNanos = parts.context.time().nanos();
  }

  CompletableFuture<HoldAnswer> set(Duration minimum) {
    return inTurn(
            parts.calls().timeout(),
            leases -> {
              endNanos = parts.context.time().nanos() + minimum.toNanos();
              long endsMillis = parts.context.time().wallMillis() + minimum.toMillis();
              Optional<Minimum> hold =
                  minimum.isZero()
                      ? Optional.empty()
                      : Optional.of(new Minimum(created, session.lease(), endsMillis));
              UnaryOperator<EntryText> text = before -> before.withMinimum(hold);
              if (minimum.compareTo(session.ttl()) > 0) {
                return toOwnLease(leases, minimum, text);
              }
              return new KeepAlive(parts, session.lease())
                  .secondsLeft(parts.calls().timeout())
                  .thenCompose(
                      seconds ->
                          seconds > 0
                              ? toSession(leases, text)
                              : CompletableFuture.failedFuture(new SessionGoneException()));
            })
        .thenApply(held -> held ? HoldAnswer.STORED : HoldAnswer.NOT_HOLDING);
  }

  private CompletableFuture<Boolean> toOwnLease(
      HoldLeases leases, Duration minimum, UnaryOperator<EntryText> text) {
    if (!expiresBefore(endNanos)) {
      expiryNanos = OptionalLong.of(endNanos);
    }
    return leases.withLease(
        minimum, lease -> attach(leases, lease, text, OptionalLong.of(endNanos)));
  }

  private CompletableFuture<Boolean> toSession(HoldLeases leases, UnaryOperator<EntryText> text) {
    return attach(leases, session.lease(), text, OptionalLong.empty());
  }

  private CompletableFuture<Boolean> attach(
      HoldLeases leases, long lease, UnaryOperator<EntryText> text, OptionalLong expiry) {
    return read(leases)
        .thenCompose(
            found -> {
              if (found.isEmpty() || found.get().owner() == 0) {
                return completedFuture(false);
              }
              return leases
                  .move(found.get(), text.apply(found.get().text()), lease)
                  .thenCompose(
                      moved -> {
                        if (!moved) {
                          return attach(leases, lease, text, expiry);
                        }
                        if (found.get().session() != lease) {
                          leases.vacated(found.get());
                        }
                        expiryNanos = expiry;
                        return completedFuture(true);
                      });
            });
  }

  private boolean expiresBefore(long nanos) {
    OptionalLong expiry = expiryNanos;
    return expiry.isPresent() && expiry.getAsLong() - nanos < 0;
  }

  /** The session was renewed: completes when the entry lasts as long, or is reported missing. */
  CompletableFuture<?> renewed(long validUntilNanos, Duration limit) {
    if (!expiresBefore(validUntilNanos)) {
      return completedFuture(true);
    }
    return inTurn(
            limit,
            leases ->
                expiresBefore(validUntilNanos)
                    ? toSession(leases, UnaryOperator.identity())
                    : completedFuture(true))
        .thenAccept(
            held -> {
              if (!held) {
                session.events().missing(Set.of(id));
              }
            });
  }

  /** Leaves the entry to the rest of its minimum; false if there is none, so it may be deleted. */
  CompletableFuture<Boolean> detach() {
    return inTurn(parts.calls().timeout(), this::detach);
  }

  private CompletableFuture<Boolean> detach(HoldLeases leases) {
    Duration left = Duration.ofNanos(endNanos - parts.context.time().nanos());
    if (left.isNegative() || left.isZero()) {
      return completedFuture(false);
    }
    return read(leases)
        .thenCompose(
            found -> {
              Optional<Minimum> hold = found.flatMap(entry -> entry.text().minimum());
              if (found.isEmpty() || hold.isEmpty()) {
                return completedFuture(false);
              }
              Entry entry = found.get();
              if (entry.owner() == 0) {
                return detached(leases, left);
              }
              EntryText text = entry.text().holdOnly(created, hold.get().endsMillis());
              CompletableFuture<Boolean> move =
                  entry.session() == session.lease()
                      ? leases.withLease(left, lease -> leases.move(entry, text, lease))
                      : leases.move(entry, text, entry.session());
              return move.thenCompose(moved -> moved ? detached(leases, left) : detach(leases));
            });
  }

  /** The key stays reserved until the entry is surely gone. */
  private CompletableFuture<Boolean> detached(HoldLeases leases, Duration left) {
    session.forget(id);
    session.slots().rename(id, holdId());
    leases.after(
        left,
        later ->
            later
                .call(
                    Rpcs.txn(
                        List.of(Compare.createdAt(key, created)),
                        List.of(Op.delete(key)),
                        List.of()))
                .thenRun(() -> session.slots().free(holdId())));
    return completedFuture(true);
  }

  private RequestId holdId() {
    return new RequestId("hold:" + id);
  }

  private CompletableFuture<Optional<Entry>> read(HoldLeases leases) {
    return leases
        .call(Rpcs.read(Op.get(key)))
        .thenApply(
            answer ->
                answer
                    .steps()
                    .get(0)
                    .key()
                    .filter(stored -> stored.createRevision() == created)
                    .map(stored -> Entry.of(parts.keys.requests(resource), stored)));
  }

  private CompletableFuture<Boolean> inTurn(
      Duration limit, Function<HoldLeases, CompletableFuture<Boolean>> operation) {
    HoldLeases leases = new HoldLeases(parts, parts.context.time().nanos() + limit.toNanos());
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    return last.getAndSet(done)
        .thenCompose(before -> operation.apply(leases))
        .whenComplete((result, failure) -> done.complete(true));
  }
}
