package dev.holdfast.redis.redlock;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.flow.KeyRenewals;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.store.support.ExclusiveOnlySession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A client-side session. The nodes have no sessions: each key expires by itself, so a renewal
 * extends every lease. It succeeds only when each lease was extended on a quorum or reported as
 * lost, so the session's validity applies to all of them. Thread-safe.
 */
final class RedlockSession implements ExclusiveOnlySession {

  private final RedlockContext redlock;
  private final String id;
  private final Duration ttl;
  private final SessionEventDispatcher events;
  private final Map<RequestId, RedlockRequest> requests = new ConcurrentHashMap<>();
  private final KeyRenewals<RedlockRequest> renewals;
  private final AtomicLong renewalSentNanos;

  /** When the last confirmed renewal was sent. */
  private final AtomicLong renewedNanos;

  RedlockSession(RedlockContext redlock, String id, Duration ttl, SessionListener listener) {
    this.redlock = redlock;
    this.id = id;
    this.ttl = ttl;
    this.events = new SessionEventDispatcher(listener);
    this.renewals =
        new KeyRenewals<>(
            requests.values(), this::extend, new Serial()::run, redlock.context().time(), ttl);
    this.renewalSentNanos = new AtomicLong(redlock.now());
    this.renewedNanos = new AtomicLong(redlock.now());
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  /** When the last renewal was sent, confirmed or not. */
  long renewalSentNanos() {
    return renewalSentNanos.get();
  }

  /** Whether the session was closed, or went a whole TTL without a renewal. Both are final. */
  private boolean hasEnded() {
    if (redlock.now() - renewedNanos.get() > ttl.toNanos()) {
      // The result is ignored: a key whose release fails expires by itself.
      events.expire(() -> {
        var _ = releaseAll();
      });
    }
    return events.hasEnded();
  }

  private static void advanceIfLater(AtomicLong nanos, long target) {
    nanos.accumulateAndGet(target, (before, now) -> now - before > 0 ? now : before);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> heldRequests) {
    if (hasEnded()) {
      return CompletableFuture.completedFuture(RenewAnswer.GONE);
    }
    long sentNanos = redlock.now();
    advanceIfLater(renewalSentNanos, sentNanos);
    CompletableFuture<RenewAnswer> answer = new CompletableFuture<>();
    renewals
        .renew()
        .whenComplete(
            (done, failure) -> events.execute(() -> onRenewalFinished(sentNanos, answer, failure)));
    return answer;
  }

  private CompletionStage<Void> extend(RedlockRequest trackedRequest) {
    return trackedRequest
        .renew()
        .thenAccept(renewed -> {
          if (renewed == RedlockRequest.RenewResult.LOST) {
            events.onMissing(Set.of(trackedRequest.request().id()));
          }
        });
  }

  void onHeld(RedlockRequest trackedRequest) {
    renewals.onHeld(trackedRequest);
  }

  /**
   * Whether new acquisitions are refused because the session holds so many locks that its renewals
   * barely keep up.
   */
  boolean isOverloaded() {
    return renewals.isOverloaded();
  }

  private void onRenewalFinished(
      long sentNanos, CompletableFuture<RenewAnswer> answer, @Nullable Throwable failure) {
    if (failure == null) {
      advanceIfLater(renewedNanos, sentNanos);
      answer.complete(RenewAnswer.RENEWED);
    } else {
      answer.completeExceptionally(failure);
    }
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    if (hasEnded()) {
      return CompletableFuture.completedFuture(new RequestAnswer.Gone());
    }
    if (request.fair()) {
      return refuse("fair (FIFO) ordering", request.resource());
    }
    if (request.units() != Request.ALL) {
      return refuse("shared locks or semaphores", request.resource());
    }
    // Called only to validate the name: throws if the key would have a reserved prefix.
    redlock.key(request.resource().name());
    RedlockRequest trackedRequest =
        requests.computeIfAbsent(
            request.id(), requestId -> new RedlockRequest(redlock, this, request));
    CompletableFuture<RequestAnswer> answer = trackedRequest.acquire();
    if (events.hasEnded()) {
      // A concurrent close may have missed this request.
      var _ = trackedRequest.release();
    }
    return answer;
  }

  @Override
  public StoreRefusedException unsupported(String feature, String lockName) {
    return RedlockContext.unsupported(feature, lockName, redlock.options().toString());
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId request) {
    RedlockRequest trackedRequest = requests.get(request);
    if (trackedRequest != null) {
      return trackedRequest.release();
    }
    Outcome outcome = events.hasEnded() ? Outcome.GONE : Outcome.NOT_HOLDING;
    return new QuorumInspect(redlock, resource.name())
        .start()
        .handle(
            (found, failure) -> new ReleaseAnswer(outcome, failure == null && found.isPresent()));
  }

  /** Starts the lease time of a request that was granted after a wait. */
  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId request, Duration leaseTime) {
    RedlockRequest trackedRequest = requests.get(request);
    if (trackedRequest == null || hasEnded()) {
      return CompletableFuture.completedFuture(SettleAnswer.NOT_HOLDING);
    }
    return trackedRequest.startLeaseTime(leaseTime);
  }

  @Override
  public CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId request, Duration leaseTime) {
    RedlockRequest trackedRequest = requests.get(request);
    if (trackedRequest == null || hasEnded()) {
      return CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING);
    }
    return trackedRequest.extendLeaseTime(leaseTime);
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId request, Duration minimum) {
    RedlockRequest trackedRequest = requests.get(request);
    if (trackedRequest == null) {
      return CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING);
    }
    redlock.warnIfBeyondQuarantine(resource.name(), minimum);
    return trackedRequest.holdAtLeast(minimum);
  }

  /** Does nothing, because the nodes store no revocations that would need acknowledging. */
  @Override
  public CompletionStage<Void> acknowledge(RequestId request) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> close() {
    events.close();
    return releaseAll();
  }

  private CompletableFuture<Void> releaseAll() {
    return Futures.forEach(requests.values(), RedlockRequest::release);
  }

  void notifyGranted(Request request, Grant grant) {
    events.onGrant(request.id(), request.resource(), grant);
  }

  /** Makes the lock client resend a request. Despite its name, the event refuses nothing. */
  void requestRetry(RequestId request) {
    events.onRefused(request);
  }

  /** The result for a request that was cancelled by its caller, or by the end of the session. */
  RequestAnswer cancelledAnswer() {
    return events.hasEnded() ? new RequestAnswer.Gone() : new RequestAnswer.Refused();
  }

  void unregister(RedlockRequest trackedRequest) {
    requests.remove(trackedRequest.request().id(), trackedRequest);
    renewals.onRemoved(trackedRequest);
  }
}
