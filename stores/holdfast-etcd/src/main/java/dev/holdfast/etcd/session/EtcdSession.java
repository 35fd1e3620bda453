package dev.holdfast.etcd.session;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.etcd.connection.CallFailedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.RpcClient;
import dev.holdfast.etcd.connection.Watches;
import dev.holdfast.etcd.entry.EtcdEntryStore;
import dev.holdfast.etcd.entry.MultiLockAcquire;
import dev.holdfast.etcd.entry.SessionEpoch;
import dev.holdfast.etcd.hold.MinimumHold;
import dev.holdfast.etcd.latch.LatchOperation;
import dev.holdfast.etcd.latch.Latches;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.permits.PermitsOperation;
import dev.holdfast.etcd.wire.Compare;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnResult;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A session in etcd: a lease and the keys attached to it. Each holding or waiting request has one
 * key, its <i>entry</i>. Thread-safe.
 */
final class EtcdSession extends OrderedSession implements EntrySession {
  private static final Logger LOGGER = System.getLogger(EtcdSession.class.getName());
  private static final int RENEWAL_ATTEMPTS_PER_TTL = 6;

  private final Cluster cluster;
  private final RpcClient rpcClient;
  private final EtcdEntryStore entries;
  private final Latches latches;
  private final PendingReleases pendingReleases;
  private final Duration ttl;
  private final LeaseRenewer renewer;
  private final Map<RequestId, MinimumHold> minimumHolds = new ConcurrentHashMap<>();
  private final CompletableFuture<Watches.Watch> watch = new CompletableFuture<>();

  EtcdSession(
      Cluster cluster,
      EtcdEntryStore entries,
      Latches latches,
      PendingReleases pendingReleases,
      Duration ttl,
      SessionListener listener) {
    super(entries, cluster.context(), pendingReleases, new SessionEventDispatcher(listener));
    this.cluster = cluster;
    this.rpcClient = cluster.rpcClient();
    this.entries = entries;
    this.latches = latches;
    this.pendingReleases = pendingReleases;
    this.ttl = ttl;
    this.renewer = new LeaseRenewer(cluster, entries.session());
  }

  void startWatching() {
    KeyRange keys = cluster.keys().sessionRange(lease());
    watch.complete(cluster.watches().watch(keys, new SessionWatcher(cluster, this)));
  }

  long lease() {
    return entries.session();
  }

  EtcdEntryStore entries() {
    return entries;
  }

  @Override
  public String id() {
    return Keys.sessionId(lease());
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  @Override
  public String keyOf(ResourceId resource, RequestId id) {
    // A finished request no longer has a key. Any key can be returned for it, because the caller
    // compares the create revision, which cannot match.
    return entries
        .slots()
        .find(id)
        .orElseGet(() -> cluster.keys().requestKey(resource, lease(), 0));
  }

  @Override
  public long createRevisionOf(RequestId id, long sequence) {
    // No key has the create revision -1, so a comparison for a finished request fails.
    return grantedEntry(id).map(QueueEntry::sequence).orElse(-1L);
  }

  /** Returns the time from which the TTL counts after a renewal. */
  @Override
  public long renewedFrom(long sentNanos) {
    return renewer.renewedFrom(sentNanos);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    return call("", RenewAnswer.GONE, () -> keepAlive(heldRequests));
  }

  private CompletionStage<RenewAnswer> keepAlive(List<Known> heldRequests) {
    Duration timeout =
        Collections.min(List.of(ttl.dividedBy(RENEWAL_ATTEMPTS_PER_TTL), rpcClient.timeout()));
    long validUntilNanos = cluster.context().time().nanos() + ttl.toNanos();
    CompletableFuture<Void> checked =
        reportMissingHolders(heldRequests, granted -> findMissing(granted, timeout));
    return renewer
        .renew(timeout)
        .thenCombine(checked, (alive, done) -> alive)
        .thenCompose(alive -> {
          if (!alive) {
            throw new SessionGoneException();
          }
          revocations().redeliver();
          return Futures.forEach(
              minimumHolds.values(),
              minimumHold -> minimumHold.onSessionRenewed(validUntilNanos, timeout));
        })
        .thenApply(extended -> RenewAnswer.RENEWED);
  }

  /**
   * Finds held entries that were deleted. If the check fails, the renewal still succeeds and the
   * next renewal checks again.
   */
  private CompletableFuture<List<QueueEntry>> findMissing(
      List<QueueEntry> holders, Duration timeout) {
    return rpcClient
        .txnLimit()
        .read(QueueLayout.existenceChecks(holders), rpc -> rpcClient.callRoundRobin(rpc, timeout))
        .thenApply(found -> QueueLayout.missing(holders, found))
        .exceptionally(failure -> {
          if (cluster.errors().translate(failure, "") instanceof StoreRefusedException refused) {
            LOGGER.log(
                Logger.Level.WARNING,
                "Cannot check whether held locks were deleted: {0}",
                refused.getMessage());
          }
          return List.of();
        });
  }

  /** Acquires the locks of a multi-lock, in one transaction if possible. */
  @Override
  public CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    List<ResourceId> locks = requests.stream().map(Request::resource).toList();
    return call(
        locks.get(0).name(),
        List.of(new RequestAnswer.Gone()),
        () ->
            pendingReleases
                .whenCompleted(locks::contains)
                .thenCompose(done ->
                    new MultiLockAcquire(cluster, this, entries, requests, allOrNone).run()));
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return resource.kind() == ResourceKind.LATCH
        ? call(
            resource.name(),
            new ReleaseAnswer(Outcome.GONE, false),
            () -> latchOperation(resource).cancelAwait(id))
        : super.release(resource, id);
  }

  @Override
  protected CompletableFuture<ReleaseAnswer> remove(ResourceId resource, RequestId id) {
    MinimumHold minimumHold = minimumHolds.get(id);
    if (minimumHold == null) {
      return delete(resource, id);
    }
    // Fence off delayed transactions first. At the storage quota that write fails, and is skipped;
    // see delete().
    ReleaseAnswer released = new ReleaseAnswer(Outcome.RELEASED, false);
    return entries
        .epoch()
        .current(rpcClient.deadline())
        .exceptionallyCompose(failure ->
            CallFailedException.isQuotaExceeded(failure)
                ? completedFuture(0L)
                : failedFuture(failure))
        .thenCompose(fenced -> minimumHold.detach())
        .thenCompose(detached -> detached ? completedFuture(released) : delete(resource, id));
  }

  /**
   * Deletes an entry. Normally the session's delayed transactions are fenced off first (see {@link
   * SessionEpoch}), but that takes a write, which etcd refuses at its storage quota. The fence is
   * then skipped. This is safe for a granted request, because any delayed enqueue was fenced off
   * before the entry was created.
   */
  private CompletableFuture<ReleaseAnswer> delete(ResourceId resource, RequestId id) {
    return super.remove(resource, id)
        .exceptionallyCompose(failure ->
            grantedEntry(id)
                .filter(entry -> CallFailedException.isQuotaExceeded(failure))
                .map(entry -> deleteUnfenced(resource, entry))
                .orElseGet(() -> failedFuture(failure)));
  }

  private CompletableFuture<ReleaseAnswer> deleteUnfenced(ResourceId resource, QueueEntry entry) {
    Op readAnyEntry = new QueueLayout(cluster.keys(), resource).readAnyEntry();
    return rpcClient
        .callOnce(
            Rpcs.txn(
                List.of(Compare.createdAt(entry.key(), entry.sequence())),
                List.of(Op.delete(entry.key()), readAnyEntry),
                List.of(Op.getMetadata(cluster.keys().session(lease())), readAnyEntry)),
            rpcClient.deadline())
        .thenApply(response -> {
          if (!response.succeeded()) {
            SessionEpoch.requireAlive(response.results().get(0));
          }
          forget(entry.id());
          entries.discardLocalState(entry.id());
          return new ReleaseAnswer(
              response.succeeded() ? Outcome.RELEASED : Outcome.NOT_HOLDING,
              !response.results().get(1).keys().isEmpty());
        });
  }

  @Override
  public void forget(RequestId id) {
    minimumHolds.remove(id);
    super.forget(id);
  }

  @Override
  protected CompletableFuture<Boolean> isHeld(ResourceId resource) {
    return cluster
        .call(Rpcs.read(new QueueLayout(cluster.keys(), resource).readAnyEntry()))
        .thenApply(response -> !response.results().get(0).keys().isEmpty());
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return writeHoldIfGranted(
        resource,
        id,
        entry ->
            minimumHolds
                .computeIfAbsent(
                    id, key -> new MinimumHold(cluster, this, entries, resource, entry))
                .set(minimum));
  }

  /**
   * Runs {@code write}, which stores a minimum hold, if the request holds its lock; otherwise
   * returns {@code NOT_HOLDING}.
   */
  CompletionStage<HoldAnswer> writeHoldIfGranted(
      ResourceId resource, RequestId id, Function<QueueEntry, CompletionStage<HoldAnswer>> write) {
    HoldAnswer notHolding = HoldAnswer.NOT_HOLDING;
    return call(
        resource.name(),
        notHolding,
        () -> grantedEntry(id).map(write).orElse(completedFuture(notHolding)));
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return call(
        change.semaphore().name(),
        new PermitsAnswer(PermitsAnswer.Outcome.GONE, 0),
        () -> new PermitsOperation(cluster, entries, change).run());
  }

  /** Deletes a revocation notice that the holder has handled. */
  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    Op delete = Op.delete(cluster.keys().revocation(lease(), id));
    Rpc<TxnResult> txn = Rpcs.txn(List.of(), List.of(delete), List.of());
    return call("", 0L, () -> cluster.call(txn).thenApply(TxnResult::revision))
        .thenAccept(revision -> revocations().onDeleted(id, revision));
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    String key = cluster.keys().activity(lease());
    Op write = report.isEmpty() ? Op.delete(key) : Op.put(key, report, lease());
    Rpc<TxnResult> txn = Rpcs.txn(List.of(), List.of(write), List.of());
    return call("", 0L, () -> cluster.call(txn).thenApply(TxnResult::revision))
        .thenAccept(revision -> {});
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return call(
        request.latch().name(),
        new LatchAnswer.Gone(),
        () -> latchOperation(request.latch()).run(request));
  }

  private LatchOperation latchOperation(ResourceId latch) {
    return new LatchOperation(cluster, latches, entries, events(), latch);
  }

  @Override
  public CompletionStage<Void> close() {
    return closeWith(() ->
        Futures.forEach(minimumHolds.values(), MinimumHold::detach)
            .thenCompose(done -> revokeLeaseUnlessNeeded()));
  }

  /**
   * Revokes the session's lease. If a minimum hold still depends on the lease, lets it expire
   * instead.
   */
  private CompletableFuture<Void> revokeLeaseUnlessNeeded() {
    return minimumHolds.values().stream().anyMatch(MinimumHold::needsSessionLease)
        ? completedFuture(null)
        : cluster.call(Rpcs.revoke(lease())).thenAccept(revoked -> {});
  }

  @Override
  protected void onEnd() {
    var _ = watch.thenAccept(Watches.Watch::cancel);
    latches.removeWaiters(lease());
    if (entries.epoch().wasRestored()) {
      // Otherwise its entries would block other clients for one more TTL.
      var unusedRevocation = cluster.call(Rpcs.revoke(lease()));
    }
  }

  @Override
  protected <T extends @Nullable Object> CompletableFuture<T> callOrElse(
      String lockName,
      Supplier<CompletionStage<T>> ifGone,
      Supplier<CompletionStage<T>> operation) {
    return cluster.isClosed()
        ? failedFuture(cluster.errors().unavailable("was closed", lockName, null))
        : super.callOrElse(lockName, ifGone, operation);
  }

  @Override
  protected RuntimeException translate(Throwable failure, String lockName) {
    return CallFailedException.isLeaseNotFound(failure)
        ? new SessionGoneException()
        : cluster.errors().translate(failure, lockName);
  }
}
