package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Grant;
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
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The leases that one client has at one time. The nodes know of no sessions: each lock expires by
 * itself, and a renewal of the session extends every lease of it. It is confirmed only when each
 * was extended on a quorum, or is reported as lost, so that the session's validity is that of all.
 */
final class RedlockSession implements StoreSession {

  private final RedlockParts parts;
  private final String id;
  private final Duration ttl;
  private final SessionListener listener;
  private final Serial events = new Serial();
  private final Map<RequestId, Claim> claims = new ConcurrentHashMap<>();
  private final AtomicLong renewalSentNanos;

  /** When the last renewal was sent that is confirmed. */
  private final AtomicLong renewedNanos;

  private final AtomicBoolean ended = new AtomicBoolean();

  RedlockSession(RedlockParts parts, String id, Duration ttl, SessionListener listener) {
    this.parts = parts;
    this.id = id;
    this.ttl = ttl;
    this.listener = listener;
    this.renewalSentNanos = new AtomicLong(parts.now());
    this.renewedNanos = new AtomicLong(parts.now());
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

  /** Whether it is over: closed, or not renewed for its whole time, and then it stays so. */
  private boolean over() {
    boolean late = parts.now() - renewedNanos.get() > ttl.toNanos();
    if (late && ended.compareAndSet(false, true)) {
      // What can't be released expires by itself.
      var unused = releaseAll();
      events.run(listener::onGone);
    }
    return ended.get();
  }

  private static void raise(AtomicLong nanos, long to) {
    nanos.accumulateAndGet(to, (before, now) -> now - before > 0 ? now : before);
  }

  @Override
  public CompletionStage<RenewAnswer> renew(List<Known> held) {
    if (over()) {
      return CompletableFuture.completedFuture(RenewAnswer.GONE);
    }
    long sentNanos = parts.now();
    raise(renewalSentNanos, sentNanos);
    Set<RequestId> lost = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<Void>> renewals = new ArrayList<>();
    for (Claim claim : claims.values()) {
      renewals.add(
          claim
              .renew()
              .thenAccept(
                  renewed -> {
                    if (renewed == Claim.Renewed.LOST) {
                      lost.add(claim.request().id());
                    }
                  }));
    }
    CompletableFuture<RenewAnswer> answer = new CompletableFuture<>();
    var unused =
        CompletableFuture.allOf(renewals.toArray(CompletableFuture<?>[]::new))
            .whenComplete(
                (done, failure) -> events.run(() -> renewed(sentNanos, answer, lost, failure)));
    return answer;
  }

  private void renewed(
      long sentNanos,
      CompletableFuture<RenewAnswer> answer,
      Set<RequestId> lost,
      @Nullable Throwable failure) {
    if (!lost.isEmpty() && !ended.get()) {
      listener.onMissing(new HashSet<>(lost));
    }
    if (failure == null) {
      raise(renewedNanos, sentNanos);
      answer.complete(RenewAnswer.RENEWED);
    } else {
      answer.completeExceptionally(failure);
    }
  }

  @Override
  public CompletionStage<RequestAnswer> request(Request request) {
    String name = request.resource().name();
    if (over()) {
      return CompletableFuture.completedFuture(new RequestAnswer.Gone());
    }
    if (request.fair()) {
      return refused("queue, and so no strict order", name);
    }
    if (request.units() != Request.ALL) {
      return refused("shared locks and no semaphores", name);
    }
    parts.key(name);
    Claim claim = claims.computeIfAbsent(request.id(), same -> new Claim(parts, this, request));
    CompletableFuture<RequestAnswer> answer = claim.ask();
    if (ended.get()) {
      // It was closed meanwhile and may not have seen this one.
      var unused = claim.release();
    }
    return answer;
  }

  private <T> CompletionStage<T> refused(String what, String lockName) {
    return CompletableFuture.failedFuture(
        RedlockParts.unsupported(what, lockName, parts.options().toString()));
  }

  @Override
  public CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return refused("latches", request.latch().name());
  }

  @Override
  public CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId request) {
    Claim claim = claims.get(request);
    if (claim != null) {
      return claim.release();
    }
    Outcome outcome = ended.get() ? Outcome.GONE : Outcome.NOT_HOLDING;
    return new Looking(parts, resource.name())
        .begin()
        .handle(
            (found, failure) -> new ReleaseAnswer(outcome, failure == null && found.isPresent()));
  }

  @Override
  public CompletionStage<SettleAnswer> settle(
      ResourceId resource, RequestId request, Duration leaseTime) {
    Claim claim = claims.get(request);
    if (claim == null || over()) {
      return CompletableFuture.completedFuture(SettleAnswer.NOT_HOLDING);
    }
    return claim.settle(leaseTime);
  }

  @Override
  public CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId request, Duration minimum) {
    Claim claim = claims.get(request);
    if (claim == null) {
      return CompletableFuture.completedFuture(HoldAnswer.NOT_HOLDING);
    }
    parts.warnIfBeyondQuarantine(resource.name(), minimum);
    return claim.holdAtLeast(minimum);
  }

  @Override
  public CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId request, int units) {
    return refused("shared locks", resource.name());
  }

  @Override
  public CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return refused("semaphores", change.semaphore().name());
  }

  @Override
  public CompletionStage<Void> acknowledge(RequestId request) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> close() {
    ended.set(true);
    return releaseAll();
  }

  private CompletableFuture<Void> releaseAll() {
    List<CompletableFuture<?>> releases = new ArrayList<>();
    claims.values().forEach(claim -> releases.add(claim.release()));
    return CompletableFuture.allOf(releases.toArray(CompletableFuture<?>[]::new));
  }

  // ---- what claims tell ------------------------------------------------------------------------

  void granted(Request request, Grant grant) {
    tell(() -> listener.onGrant(request.id(), request.resource(), grant));
  }

  void askAgain(RequestId request) {
    tell(() -> listener.onRefused(request));
  }

  private void tell(Runnable event) {
    events.run(
        () -> {
          if (!ended.get()) {
            event.run();
          }
        });
  }

  /**
   * The answer about a request that was taken back: by its caller, or because the session ended.
   */
  RequestAnswer noMore() {
    return ended.get() ? new RequestAnswer.Gone() : new RequestAnswer.Refused();
  }

  void forget(Claim claim) {
    claims.remove(claim.request().id(), claim);
  }
}
