package dev.holdfast.etcd.session;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.hold.QueuedMinimumHolds;
import dev.holdfast.etcd.session.PerLockSequencer.LockQueue;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.store.support.ExclusiveOnlySession;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A session in the concurrency layout, the key layout of {@code etcdctl lock}. A request's key is
 * named after the session's lease, so etcd can store only one request per session and lock. Further
 * requests wait in a local queue and are sent one at a time.
 */
final class ConcurrencyLayoutSession implements EntrySession, ExclusiveOnlySession {

  /** The polling interval of a request that waits locally. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

  private final Cluster cluster;
  private final EtcdSession session;
  private final QueuedMinimumHolds minimumHolds;
  private final PerLockSequencer sequencer = new PerLockSequencer();

  ConcurrencyLayoutSession(Cluster cluster, EtcdSession session) {
    this.cluster = cluster;
    this.session = session;
    this.minimumHolds = new QueuedMinimumHolds(cluster, session);
  }

  @Override
  public String id() {
    return session.id();
  }

  @Override
  public String keyOf(ResourceId resource, RequestId request) {
    return session.keyOf(resource, request);
  }

  @Override
  public Duration ttl() {
    return session.ttl();
  }

  /** Returns the time from which the TTL counts after a renewal. */
  @Override
  public long renewedFrom(long sentNanos) {
    return session.renewedFrom(sentNanos);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    return session.renew(heldRequests);
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    return request.units() == Request.ALL
        ? runSequentially(request.resource(), lockQueue -> acquire(lockQueue, request))
        : refuse("shared locks", request.resource());
  }

  private CompletionStage<RequestAnswer> acquire(LockQueue lockQueue, Request request) {
    RequestId releasing = lockQueue.pendingRelease;
    if (releasing != null && !releasing.equals(request.id())) {
      // Retry a release with an unknown outcome, so that it does not make the lock appear busy.
      return releaseInStore(lockQueue, request.resource(), releasing)
          .thenCompose(done -> acquire(lockQueue, request));
    }
    if (lockQueue.requests.isEmpty() || request.mayWait()) {
      lockQueue.requests.putIfAbsent(request.id(), request);
    }
    if (!lockQueue.isFirst(request.id()) && !session.events().hasEnded()) {
      return request.mayWait()
          ? CompletableFuture.completedFuture(new RequestAnswer.Queued(0, POLL_INTERVAL))
          : refusedAnswer();
    }
    return session
        .request(request)
        .thenApply(answer -> {
          if (answer instanceof RequestAnswer.Refused) {
            dequeue(lockQueue, request.resource(), request.id());
          }
          return answer;
        });
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id) {
    return runSequentially(
        resource,
        lockQueue -> {
          if (lockQueue.requests.containsKey(id) && !lockQueue.isFirst(id)) {
            lockQueue.requests.remove(id);
            return CompletableFuture.completedFuture(
                new ReleaseAnswer(ReleaseAnswer.Outcome.RELEASED, true));
          }
          return releaseInStore(lockQueue, resource, id);
        });
  }

  private CompletionStage<ReleaseAnswer> releaseInStore(
      LockQueue lockQueue, ResourceId resource, RequestId id) {
    if (lockQueue.isFirst(id)) {
      lockQueue.pendingRelease = id;
    }
    return session
        .release(resource, id)
        .thenApply(answer -> {
          dequeue(lockQueue, resource, id);
          return answer;
        });
  }

  /**
   * Removes a request that is no longer stored in etcd from the local queue, and sends the next
   * request.
   */
  private void dequeue(LockQueue lockQueue, ResourceId resource, RequestId id) {
    minimumHolds.forget(id);
    if (id.equals(lockQueue.pendingRelease)) {
      lockQueue.pendingRelease = null;
    }
    if (lockQueue.requests.remove(id) == null || lockQueue.requests.isEmpty()) {
      return;
    }
    // Omit the lease time (the limit on how long the request may hold the lock). The lock engine
    // starts it when it receives the grant.
    Request next = lockQueue.requests.values().iterator().next().withoutLeaseTime();
    runSequentially(
            resource,
            currentQueue ->
                currentQueue.isFirst(next.id()) ? acquire(currentQueue, next) : refusedAnswer())
        .whenComplete((answer, failure) -> notifyListener(next, answer, failure));
  }

  private static CompletionStage<RequestAnswer> refusedAnswer() {
    return CompletableFuture.completedFuture(new RequestAnswer.Refused());
  }

  private void notifyListener(
      Request request, @Nullable RequestAnswer answer, @Nullable Throwable failure) {
    if (answer instanceof RequestAnswer.Granted granted) {
      session.events().onGrant(request.id(), request.resource(), granted.grant());
    } else if (failure != null) {
      // Reporting a refusal makes the lock engine resend the request.
      session.events().onRefused(request.id());
    }
  }

  /** Starts the lease time of a request that was granted after waiting. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return runSequentially(
        resource,
        lockQueue ->
            session
                .settle(resource, id, leaseTime)
                .thenApply(answer -> {
                  if (answer == SettleAnswer.NOT_HOLDING) {
                    dequeue(lockQueue, resource, id);
                  }
                  return answer;
                }));
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return runSequentially(resource, lockQueue -> session.extendLeaseTime(resource, id, leaseTime));
  }

  /**
   * Runs a call after the earlier calls for the same lock. Fails if waiting for them has used up
   * its timeout.
   */
  private <T> CompletionStage<T> runSequentially(
      ResourceId resource, Function<LockQueue, CompletionStage<T>> call) {
    long deadlineNanos = cluster.rpcClient().deadline();
    return sequencer.call(
        resource,
        lockQueue ->
            cluster.rpcClient().hasTimeForRetry(deadlineNanos)
                ? call.apply(lockQueue)
                : CompletableFuture.failedFuture(
                    cluster
                        .errors()
                        .unavailable(
                            "timed out on earlier calls for '" + resource.name() + "'; retry later",
                            resource.name(),
                            null)));
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return session.writeHoldIfGranted(
        resource, id, entry -> minimumHolds.set(resource, id, minimum));
  }

  @Override
  public StoreRefusedException unsupported(String feature, String lockName) {
    return cluster.errors().unsupportedByLayout(feature, lockName);
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId id) {
    return session.acknowledge(id);
  }

  @Override
  public CompletionStage<Void> publishActivity(String report) {
    return session.publishActivity(report);
  }

  @Override
  public CompletionStage<Void> close() {
    return session.close();
  }
}
