package dev.holdfast.etcd.hold;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.KeepAlive;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.EntryValue.StoredMinimumHold;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.SessionGoneException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Keeps one granted lock held for a minimum time, even after a release or crash. An etcd key can
 * have only one lease, so the request's queue entry (its key) is attached to whichever ends later:
 * the session's lease, or a <i>hold lease</i> that lasts for the minimum hold time. When a renewal
 * would make the session outlast the hold lease, the entry must move back to the session's lease
 * before that renewal succeeds.
 *
 * <p>When etcd has reached its storage quota, it refuses to move entries between leases. A holder
 * then loses its lock if its entry cannot move back to the session's lease, and a release is
 * postponed until the minimum hold ends.
 *
 * <p>Operations run sequentially, on the connection's threads. Each write compares the entry's
 * revision, so that a delayed duplicate of an earlier write has no effect.
 */
public final class MinimumHold {

  private static final Logger LOGGER = System.getLogger(MinimumHold.class.getName());

  private final Cluster cluster;
  private final OrderedSession session;
  private final EtcdEntryStore store;
  private final ResourceId resource;
  private final RequestId id;
  private final String key;
  private final long createRevision;
  private final AtomicReference<CompletableFuture<?>> lastOperation =
      new AtomicReference<>(completedFuture(true));
  // Written by the running operation; also read by renewals and by close.
  private volatile long endNanos;
  private volatile boolean releaseDelayed;
  private volatile boolean needsSessionLease;
  // A lower bound on the expiry of the entry's hold lease; empty while it is on the session's
  // lease. Also read by renewals.
  private volatile OptionalLong holdLeaseExpiryNanos = OptionalLong.empty();

  /** Tracks a granted entry that has no minimum hold yet. */
  public MinimumHold(
      Cluster cluster,
      OrderedSession session,
      EtcdEntryStore store,
      ResourceId resource,
      QueueEntry entry) {
    this.cluster = cluster;
    this.session = session;
    this.store = store;
    this.resource = resource;
    this.id = entry.id();
    this.key = entry.key();
    this.createRevision = entry.sequence();
    this.endNanos = cluster.context().time().nanos();
  }

  /** Sets or replaces the minimum hold time. */
  public CompletableFuture<HoldAnswer> set(Duration minimum) {
    return runSequentially(
            cluster.rpcClient().timeout(),
            leases -> {
              endNanos = cluster.context().time().nanos() + minimum.toNanos();
              long endsMillis = cluster.context().time().wallMillis() + minimum.toMillis();
              Optional<StoredMinimumHold> storedMinimumHold =
                  minimum.isZero()
                      ? Optional.empty()
                      : Optional.of(
                          new StoredMinimumHold(createRevision, store.session(), endsMillis));
              UnaryOperator<EntryValue> rewrite =
                  before -> before.withMinimumHold(storedMinimumHold);
              if (minimum.compareTo(session.ttl()) > 0) {
                return moveToHoldLease(leases, minimum, rewrite);
              }
              return new KeepAlive(cluster, store.session())
                  .renewAndGetSeconds(cluster.rpcClient().timeout())
                  .thenCompose(seconds ->
                      seconds > 0
                          ? moveToSessionLease(leases, rewrite)
                          : CompletableFuture.failedFuture(new SessionGoneException()));
            })
        .thenApply(held -> held ? HoldAnswer.STORED : HoldAnswer.NOT_HOLDING);
  }

  private CompletableFuture<Boolean> moveToHoldLease(
      MinimumHoldLeases leases, Duration minimum, UnaryOperator<EntryValue> rewrite) {
    // Record the new expiry before the move, so that a concurrent session renewal does not assume
    // that the entry outlasts the new hold lease.
    OptionalLong before = holdLeaseExpiryNanos;
    if (!holdLeaseExpiresBefore(endNanos)) {
      holdLeaseExpiryNanos = OptionalLong.of(endNanos);
    }
    AtomicBoolean mayHaveMoved = new AtomicBoolean();
    return leases
        .withNewLease(
            minimum,
            lease -> {
              mayHaveMoved.set(true);
              return moveToLease(leases, lease, rewrite, OptionalLong.of(endNanos));
            })
        .whenComplete((held, failure) -> {
          if (!mayHaveMoved.get()) {
            holdLeaseExpiryNanos = before;
          }
        });
  }

  private CompletableFuture<Boolean> moveToSessionLease(
      MinimumHoldLeases leases, UnaryOperator<EntryValue> rewrite) {
    return moveToLease(leases, store.session(), rewrite, OptionalLong.empty());
  }

  private CompletableFuture<Boolean> moveToLease(
      MinimumHoldLeases leases,
      long lease,
      UnaryOperator<EntryValue> rewrite,
      OptionalLong expiry) {
    return read(leases)
        .thenCompose(found -> {
          if (found.isEmpty() || isDetached(found.get())) {
            return completedFuture(false);
          }
          return leases
              .move(found.get(), rewrite.apply(found.get().value()), lease)
              .thenCompose(moved -> {
                if (!moved) {
                  return moveToLease(leases, lease, rewrite, expiry);
                }
                if (found.get().session() != lease) {
                  leases.revokeVacatedLease(found.get());
                }
                holdLeaseExpiryNanos = expiry;
                return completedFuture(true);
              });
        });
  }

  /** Whether the holder has released the entry, so that only its minimum hold remains. */
  private static boolean isDetached(QueueEntry entry) {
    return entry.owner() == 0;
  }

  private boolean holdLeaseExpiresBefore(long nanos) {
    OptionalLong expiry = holdLeaseExpiryNanos;
    return expiry.isPresent() && expiry.getAsLong() - nanos < 0;
  }

  /**
   * Makes the entry last as long as the renewed session, by moving it back to the session's lease
   * if necessary. Reports the lock as lost if the entry is gone or cannot be moved.
   */
  public CompletableFuture<?> onSessionRenewed(long validUntilNanos, Duration timeout) {
    if (releaseDelayed) {
      // Retry the delayed release: the scheduled attempt may have failed, and the session's lease
      // would keep the entry forever.
      if (endNanos - cluster.context().time().nanos() <= 0) {
        var _ = finishRelease();
      }
      return completedFuture(true);
    }
    if (!holdLeaseExpiresBefore(validUntilNanos)) {
      return completedFuture(true);
    }
    return runSequentially(
            timeout,
            leases ->
                holdLeaseExpiresBefore(validUntilNanos)
                    ? moveToSessionLease(leases, UnaryOperator.identity())
                    : completedFuture(true))
        .exceptionallyCompose(failure -> ifQuotaExceeded(failure, this::reportLossAtQuota))
        .thenAccept(held -> {
          if (!held) {
            session.events().onMissing(Set.of(id));
          }
        });
  }

  private boolean reportLossAtQuota() {
    LOGGER.log(
        Level.WARNING,
        "The lease of ''{0}'' is lost: etcd is at its quota, so it cannot be renewed beyond its"
            + " minimum hold time",
        resource.name());
    return false;
  }

  private static CompletableFuture<Boolean> ifQuotaExceeded(
      Throwable failure, BooleanSupplier fallback) {
    return CallFailedException.isQuotaExceeded(failure)
        ? completedFuture(fallback.getAsBoolean())
        : CompletableFuture.failedFuture(failure);
  }

  /** Whether the last {@link #detach} had to leave the entry on the session's lease. */
  public boolean needsSessionLease() {
    return needsSessionLease;
  }

  /**
   * Detaches the entry from its holder, so that it lasts only until the minimum hold ends. Returns
   * false if no time remains, in which case the caller may delete the entry.
   */
  public CompletableFuture<Boolean> detach() {
    return runSequentially(cluster.rpcClient().timeout(), this::detach);
  }

  private CompletableFuture<Boolean> detach(MinimumHoldLeases leases) {
    needsSessionLease = false;
    Duration remaining = Duration.ofNanos(endNanos - cluster.context().time().nanos());
    if (remaining.isNegative() || remaining.isZero()) {
      return completedFuture(false);
    }
    return read(leases)
        .thenCompose(found -> {
          Optional<StoredMinimumHold> storedMinimumHold =
              found.flatMap(entry -> entry.value().minimumHold());
          if (found.isEmpty() || storedMinimumHold.isEmpty()) {
            return completedFuture(false);
          }
          QueueEntry entry = found.get();
          if (isDetached(entry)) {
            return onDetached(leases, remaining);
          }
          EntryValue value =
              entry.value().minimumHoldOnly(createRevision, storedMinimumHold.get().endsMillis());
          CompletableFuture<Boolean> move =
              entry.session() == store.session()
                  ? leases.withNewLease(remaining, lease -> leases.move(entry, value, lease))
                  : leases.move(entry, value, entry.session());
          return move.thenCompose(moved -> moved ? onDetached(leases, remaining) : detach(leases))
              .exceptionallyCompose(failure ->
                  ifQuotaExceeded(failure, () -> delayRelease(leases, entry, remaining)));
        });
  }

  /**
   * Postpones the release until the minimum hold ends. The request stays tracked, so that a
   * repeated release cannot delete its entry early.
   */
  private boolean delayRelease(MinimumHoldLeases leases, QueueEntry entry, Duration remaining) {
    needsSessionLease = entry.session() == store.session();
    if (!releaseDelayed) {
      releaseDelayed = true;
      leases.scheduleCleanup(remaining, cleanupLeases -> finishRelease());
    }
    return true;
  }

  private CompletableFuture<?> finishRelease() {
    return session.events().hasEnded()
        ? completedFuture(true)
        : session.release(resource, id).toCompletableFuture();
  }

  /**
   * Schedules the deletion of a detached entry. No other request may reuse its key until the entry
   * is certainly gone.
   */
  private CompletableFuture<Boolean> onDetached(MinimumHoldLeases leases, Duration remaining) {
    session.forget(id);
    store.slots().transfer(id, detachedEntryId());
    leases.scheduleCleanup(
        remaining,
        cleanupLeases ->
            cleanupLeases
                .call(Rpcs.onlyIf(Compare.createdAt(key, createRevision), Op.delete(key)))
                .thenRun(() -> store.slots().release(detachedEntryId())));
    return completedFuture(true);
  }

  private RequestId detachedEntryId() {
    return new RequestId("hold:" + id);
  }

  private CompletableFuture<Optional<QueueEntry>> read(MinimumHoldLeases leases) {
    return leases
        .call(Rpcs.read(Op.get(key)))
        .thenApply(response ->
            response
                .results()
                .get(0)
                .key()
                .filter(stored -> stored.createRevision() == createRevision)
                .map(new QueueLayout(cluster.keys(), resource)::entry));
  }

  private CompletableFuture<Boolean> runSequentially(
      Duration timeout, Function<MinimumHoldLeases, CompletableFuture<Boolean>> operation) {
    MinimumHoldLeases leases =
        new MinimumHoldLeases(cluster, cluster.context().time().nanos() + timeout.toNanos());
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    return lastOperation
        .getAndSet(done)
        .thenCompose(before -> operation.apply(leases))
        .whenComplete((result, failure) -> done.complete(true));
  }
}
