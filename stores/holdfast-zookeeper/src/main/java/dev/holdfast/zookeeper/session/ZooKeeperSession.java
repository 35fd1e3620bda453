package dev.holdfast.zookeeper.session;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.HoldfastException;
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
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.store.ordered.SessionGoneException;
import dev.holdfast.store.support.ExclusiveOnlySession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SessionEventDispatcher;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.latch.LatchOperation;
import dev.holdfast.zookeeper.latch.LatchWaiters;
import dev.holdfast.zookeeper.layout.NodePaths;
import dev.holdfast.zookeeper.queue.MinimumHolds;
import dev.holdfast.zookeeper.queue.PermitsWriter;
import dev.holdfast.zookeeper.queue.ZooKeeperEntryStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.zookeeper.WatchedEvent;

/** A Holdfast session backed by a dedicated ZooKeeper session. Thread-safe. */
public final class ZooKeeperSession extends OrderedSession {
  /**
   * Renewals per session timeout in an ensemble. A renewal is proven only by a later one (see
   * {@link LivenessProof}); at this rate, the last proven renewal is always less than half a
   * timeout old.
   */
  private static final int ENSEMBLE_RENEWALS_PER_TTL = 10;

  private final SessionCalls calls;
  private final Sessions sessions;
  private final ZooKeeperEntryStore entries;
  private final boolean standalone;
  private final Heartbeat heartbeat;
  private final Inbox inbox;
  private final MinimumHolds minimumHolds;
  private final LatchWaiters latches;
  private final Duration ttl;
  // Set when the ZooKeeper session is closed explicitly, which releases its locks at once.
  // Otherwise onEnd leaves it to time out.
  private volatile boolean closing;
  // Written by the client's event thread.
  private volatile OptionalLong disconnectedNanos = OptionalLong.empty();

  ZooKeeperSession(
      SessionCalls calls,
      ZooKeeperEntryStore entries,
      Sessions sessions,
      SessionListener listener,
      long zxid) {
    super(entries, calls.context(), new PendingReleases(), new SessionEventDispatcher(listener));
    this.calls = calls;
    this.entries = entries;
    this.sessions = sessions;
    this.ttl = calls.handle().sessionTimeout();
    this.standalone = LivenessProof.isStandalone(zxid);
    this.heartbeat = new Heartbeat(calls, standalone, this::expireIdle);
    this.inbox = new Inbox(calls, this);
    this.minimumHolds = new MinimumHolds(calls);
    this.latches = new LatchWaiters(calls, entries.budget(), events());
  }

  void start() {
    inbox.watch();
    heartbeat.checkIdle();
  }

  SessionCalls calls() {
    return calls;
  }

  void onState(WatchedEvent event) {
    switch (event.getState()) {
      case Disconnected -> onDisconnected();
      case SyncConnected -> onReconnected();
      case Expired, AuthFailed -> expire();
      default -> {}
    }
  }

  private void onDisconnected() {
    if (disconnectedNanos.isEmpty()) {
      disconnectedNanos = OptionalLong.of(calls.context().time().nanos());
    }
    events().onDetached();
  }

  /**
   * Reports the store as unavailable only after a disconnect has lasted a full command timeout,
   * because a call survives a short reconnect.
   */
  @Override
  public Optional<HoldfastException> unavailable(String name) {
    OptionalLong since = disconnectedNanos;
    if (since.isEmpty()
        || events().hasEnded()
        || calls.context().time().nanos() - since.getAsLong()
            < calls.options().timeout().toNanos()) {
      return Optional.empty();
    }
    return Optional.of(calls.translate(new TimeoutException(), name));
  }

  private void onReconnected() {
    disconnectedNanos = OptionalLong.empty();
    // A reconnect renegotiates the timeout. Lease validity is computed from the original value, so
    // a shorter timeout ends the session.
    if (calls.handle().zk().getSessionTimeout() < ttl.toMillis()) {
      expire();
      return;
    }
    heartbeat.onReconnected();
    inbox.watch();
    events()
        .onAttached(heartbeat.provenNanos(), /* processChanged= */ false, /* missing= */ Set.of());
  }

  private void expireIdle() {
    closing = true;
    expire();
    var _ = calls.handle().close();
  }

  @Override
  public String id() {
    return NodePaths.sessionId(calls.session());
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  @Override
  public Duration renewalInterval() {
    return standalone ? super.renewalInterval() : ttl.dividedBy(ENSEMBLE_RENEWALS_PER_TTL);
  }

  /** Counts the TTL from the last renewal that the leader is known to have seen. */
  @Override
  public long renewedFrom(long sentNanos) {
    return sentNanos + Math.min(0, heartbeat.provenNanos() - sentNanos);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<SessionListener.Known> heldRequests) {
    return call(
        "",
        RenewAnswer.GONE,
        () -> {
          long deadlineNanos = heartbeat.deadline();
          CompletableFuture<Void> renewed = heartbeat.send(deadlineNanos);
          inbox.watch();
          CompletableFuture<Void> checked =
              reportMissingHolders(heldRequests, own -> entries.missing(own, deadlineNanos))
                  .exceptionally(failure -> null);
          return renewed.thenCombine(
              checked,
              (first, second) -> {
                revocations().redeliver();
                return RenewAnswer.RENEWED;
              });
        });
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return calls.paths().curatorLayout() && !ExclusiveOnlySession.isExclusiveLock(request)
        ? refuseInCuratorLayout(request.resource())
        : super.request(request);
  }

  @Override
  protected CompletableFuture<ReleaseAnswer> remove(ResourceId resource, RequestId id) {
    if (resource.kind() == ResourceKind.LATCH) {
      return latches.cancel(resource, id).thenApply(ZooKeeperSession::released);
    }
    return super.remove(resource, id)
        .exceptionallyCompose(failure ->
            CallException.isRefusal(failure)
                ? entries
                    .discard(id)
                    .thenCompose(deleted ->
                        deleted ? completedFuture(released(true)) : failedFuture(failure))
                : failedFuture(failure))
        .thenApply(answer -> {
          minimumHolds.onReleased(resource, id);
          return answer;
        });
  }

  private static ReleaseAnswer released(boolean found) {
    return new ReleaseAnswer(found ? Outcome.RELEASED : Outcome.NOT_HOLDING, false);
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    entries.beforeUpdate(id);
    // A minimum hold is a persistent node. Curator would never delete it, and would wait behind it
    // forever.
    return calls.paths().curatorLayout()
        ? completedFuture(HoldAnswer.UNSUPPORTED)
        : call(
            resource.name(),
            HoldAnswer.NOT_HOLDING,
            () ->
                grantedEntry(id)
                    .map(entry -> minimumHolds.set(entry, minimum))
                    .orElseGet(() -> completedFuture(HoldAnswer.NOT_HOLDING)));
  }

  /** Reduces a holder's units, to downgrade a write lock or to return some permits. */
  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return calls.paths().curatorLayout()
        ? refuseInCuratorLayout(resource)
        : super.shrink(resource, id, units);
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return calls.paths().curatorLayout()
        ? refuseInCuratorLayout(change.semaphore())
        : call(
            change.semaphore().name(),
            new PermitsAnswer(PermitsAnswer.Outcome.GONE, 0),
            new PermitsWriter(calls, change)::run);
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return calls.paths().curatorLayout()
        ? refuseInCuratorLayout(request.latch())
        : call(
            request.latch().name(),
            new LatchAnswer.Gone(),
            new LatchOperation(calls, latches, request)::run);
  }

  private <T> CompletionStage<T> refuseInCuratorLayout(ResourceId resource) {
    return failedFuture(
        calls
            .errors()
            .refused(
                "layout=curator supports only exclusive locks; use the default layout",
                resource.name()));
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return callOrElse(
        "", () -> completedFuture(null), () -> inbox.acknowledge(id, calls.deadline()));
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return Futures.mapFailure(
        ActivityNodes.publish(calls, report), failure -> calls.translate(failure, ""));
  }

  @Override
  public CompletionStage<Void> close() {
    closing = true;
    return closeWith(calls.handle()::close);
  }

  /** Stops all activity and leaves the session to time out. */
  void abandon() {
    var _ = closeWith(() -> completedFuture(null));
  }

  @Override
  protected RuntimeException translate(Throwable failure, String lockName) {
    return SessionCalls.isSessionGone(failure)
        ? new SessionGoneException()
        : calls.translate(failure, lockName);
  }

  @Override
  protected CompletableFuture<Boolean> isHeld(ResourceId resource) {
    return resource.kind() == ResourceKind.LATCH
        ? completedFuture(false)
        : sessions.query(
            resource.name(),
            other -> ZooKeeperEntryStore.isHeld(other, resource, other.deadline()));
  }

  @Override
  protected void onEnd() {
    heartbeat.stop();
    minimumHolds.close();
    sessions.onEnded(this);
    if (!closing) {
      var _ = calls.handle().abandon();
    }
  }
}
