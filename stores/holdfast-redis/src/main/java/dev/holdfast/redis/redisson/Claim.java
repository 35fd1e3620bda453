package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.redis.flow.KeyRenewals;
import dev.holdfast.redis.script.ExpireHash;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One request: waits in the native queue, then for Redisson's hash, and is granted once it has
 * both.
 *
 * <p>Confined to the session's dispatcher. Attempts and releases run one after the other, so a
 * release never overtakes an attempt that a message has started.
 */
final class Claim {

  /** The head start of a notified Redisson waiter, which has no place in the native queue. */
  private static final Duration YIELD = Duration.ofMillis(10);

  /** Shorter leases do not pay for a subscription. */
  private static final Duration WATCH_DELAY = Duration.ofMillis(100);

  private final SessionParts parts;
  private final StoreSession inner;
  private final Request request;
  private final KeyRenewals<Claim> renewals;
  private final ReleaseWatch watch;
  private CompletionStage<?> last = completedFuture(true);
  // Null while there is no native grant.
  private @Nullable HashLease hash;
  private boolean granted;
  private boolean waking;
  private boolean withdrawn;

  Claim(SessionParts parts, StoreSession inner, Request request, KeyRenewals<Claim> renewals) {
    this.parts = parts;
    this.inner = inner;
    this.renewals = renewals;
    // The lease time must not run while Redisson still has the hash.
    this.request = request.withoutLeaseTime();
    this.watch = new ReleaseWatch(parts, request.resource().name(), this::wake);
  }

  private <T> CompletionStage<T> enqueue(Supplier<CompletionStage<T>> step) {
    CompletionStage<T> result =
        last.handle((value, failure) -> true).thenCompose(turn -> step.get());
    last = result;
    return result;
  }

  CompletionStage<RequestAnswer> request(Optional<Duration> leaseTime) {
    return enqueue(
        () ->
            attempt()
                .thenApply(
                    answer -> {
                      if (answer instanceof RequestAnswer.Granted) {
                        // Should this fail, the engine's own timer still ends the lease.
                        leaseTime.ifPresent(this::settle);
                      } else if (!(answer instanceof RequestAnswer.Queued)) {
                        withdraw();
                        forget();
                      }
                      return answer;
                    }));
  }

  /** The native lock or the hash may have become available, or a held hash was deleted. */
  void wake() {
    if (!withdrawn) {
      parts.inBackground(this, () -> granted ? verify() : retry());
    }
  }

  private CompletionStage<Boolean> retry() {
    if (waking) {
      return completedFuture(true);
    }
    waking = true;
    return enqueue(
        () -> {
          waking = false;
          return granted || withdrawn || parts.events.hasEnded()
              ? completedFuture(true)
              : attempt()
                  .whenComplete((answer, failure) -> report(answer))
                  .thenApply(answer -> true);
        });
  }

  private void report(@Nullable RequestAnswer answer) {
    if (withdrawn || answer instanceof RequestAnswer.Queued) {
      return;
    }
    if (answer instanceof RequestAnswer.Granted both) {
      parts.events.deliverNow(
          engine -> engine.onGrant(request.id(), request.resource(), both.grant()));
    } else {
      // The engine asks again, and retries or reports the failure.
      parts.events.deliverNow(engine -> engine.onRefused(request.id()));
    }
  }

  /**
   * Every attempt verifies the native grant, which may have been lost during the wait. A known
   * grant tries the hash first, or Redisson's waiters would always be one round trip ahead.
   */
  private CompletionStage<RequestAnswer> attempt() {
    if (!granted && renewals.overloaded()) {
      return failedFuture(KeyRenewals.refusal(request.resource().name(), parts.hashes.address()));
    }
    long disconnects = parts.disconnects;
    return hash == null || granted
        ? askNative(disconnects)
        : acquire(hash).thenCompose(done -> askNative(disconnects));
  }

  private CompletionStage<RequestAnswer> askNative(long disconnects) {
    return parts
        .resume(inner.request(request))
        .thenCompose(
            answer -> {
              if (!(answer instanceof RequestAnswer.Granted first)) {
                dropHash();
                return completedFuture(answer);
              }
              if (hash != null && hash.sequence() == first.grant().sequence()) {
                return outcome(hash, disconnects);
              }
              dropHash();
              HashLease fresh =
                  new HashLease(parts, request, first.grant().sequence(), inner.ttl());
              hash = fresh;
              return acquire(fresh).thenCompose(done -> outcome(fresh, disconnects));
            });
  }

  private CompletionStage<Void> acquire(HashLease wanted) {
    return wanted
        .acquire()
        .thenAccept(
            attempt -> {
              if (!wanted.held() && request.mayWait() && !withdrawn) {
                watch.start(attempt.link(), attempt.busyFor().orElse(Duration.ZERO));
              }
            });
  }

  private CompletionStage<RequestAnswer> outcome(HashLease current, long disconnects) {
    if (disconnects != parts.disconnects) {
      // A failover may have lost the native grant, which the engine does not yet know to be held.
      return failedFuture(
          parts
              .hashes
              .errors()
              .unavailable(
                  "was disconnected while the lock was being acquired",
                  request.resource().name(),
                  null));
    }
    if (current.held()) {
      granted = true;
      renewals.held(this);
      watch.stop();
      watch.schedule(this::watchForcedUnlock, WATCH_DELAY);
      // Redisson's waiters are invisible, so local handoffs must always assume some.
      return completedFuture(new RequestAnswer.Granted(new Grant(current.sequence(), true)));
    }
    return request.mayWait()
        ? completedFuture(new RequestAnswer.Queued(1, inner.ttl()))
        : releaseNative().thenApply(released -> new RequestAnswer.Refused());
  }

  /** The native grant is gone. If this release fails, the hash expires or is replaced. */
  private void dropHash() {
    if (granted) {
      granted = false;
      reportLoss();
    }
    watch.stop();
    releaseHash();
    hash = null;
  }

  /** The session's renewal covers every lease, so one that it does not extend is reported lost. */
  CompletionStage<?> renew() {
    if (hash != null && holds(hash) && hash.expired()) {
      reportLoss();
      return completedFuture(true);
    }
    return extend();
  }

  private CompletionStage<?> extend() {
    HashLease current = hash;
    if (current == null || withdrawn) {
      return completedFuture(true);
    }
    return current
        .renew()
        .thenAccept(
            held -> {
              if (!holds(current)) {
                return;
              }
              if (held) {
                // The link may have been replaced.
                watch.schedule(this::watchForcedUnlock, WATCH_DELAY);
              } else {
                reportLoss();
              }
            });
  }

  private boolean holds(HashLease current) {
    return granted && !withdrawn && hash == current;
  }

  /** Best effort, like {@link #verify}: after a failure, the next renewal detects the loss. */
  private void watchForcedUnlock() {
    parts.inBackground(
        watch,
        () ->
            parts
                .resume(parts.hashes.link(request.resource().name()))
                .thenCompose(
                    link -> granted && !withdrawn ? watch.listen(link) : completedFuture(null)));
  }

  private CompletionStage<Boolean> verify() {
    HashLease current = hash;
    if (current == null || withdrawn) {
      return completedFuture(false);
    }
    return current
        .verify()
        // The native renewal delivers a revocation first, so that it is reported as such.
        .thenCompose(
            held ->
                held
                    ? completedFuture(true)
                    : parts.resume(inner.renew()).thenApply(answer -> false))
        .thenApply(
            held -> {
              if (!held && holds(current)) {
                reportLoss();
              }
              return held;
            });
  }

  private void reportLoss() {
    parts.events.deliverNow(engine -> engine.onMissing(Set.of(request.id())));
  }

  CompletionStage<SettleAnswer> settle(Duration leaseTime) {
    if (hash == null || !granted) {
      return completedFuture(SettleAnswer.NOT_HOLDING);
    }
    hash.limit(leaseTime);
    return parts
        .resume(inner.settle(request.resource(), request.id(), leaseTime))
        .thenCombine(extend(), (answer, renewed) -> answer)
        .whenComplete(
            (answer, failure) -> {
              if (answer == SettleAnswer.NOT_HOLDING) {
                // Makes the engine release the hash; the answer alone would not.
                reportLoss();
              }
            });
  }

  CompletionStage<Boolean> holdHashAtLeast(Duration minimum) {
    return hash == null || !granted ? completedFuture(false) : hash.holdAtLeast(minimum);
  }

  /** Releases the hash and then, even if that fails, the native lock. */
  CompletionStage<ReleaseAnswer> release() {
    withdraw();
    return enqueue(
        () -> {
          // A hash that was never granted is left to expire if its release fails.
          CompletionStage<ExpireHash.Answer> first =
              granted
                  ? releaseHash()
                  : releaseHash().exceptionally(failure -> ExpireHash.Answer.NONE);
          return first
              .handle((answer, failure) -> answer == ExpireHash.Answer.NOTIFIED)
              .thenCompose(notified -> notified ? yieldToRedisson() : completedFuture(true))
              .thenCompose(ready -> releaseNative())
              .thenCombine(first, this::released);
        });
  }

  private void forget() {
    parts.claims.remove(request.id(), this);
    renewals.removed(this);
  }

  private ReleaseAnswer released(ReleaseAnswer answer, ExpireHash.Answer ofHash) {
    forget();
    boolean lost = granted && !ofHash.found() && answer.outcome() == ReleaseAnswer.Outcome.RELEASED;
    return new ReleaseAnswer(
        lost ? ReleaseAnswer.Outcome.NOT_HOLDING : answer.outcome(),
        answer.heldByOther() || ofHash == ExpireHash.Answer.OTHER);
  }

  private CompletionStage<Boolean> yieldToRedisson() {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    parts.schedule(() -> over.complete(true), YIELD);
    return over;
  }

  /** The native request has ended without a release. */
  CompletionStage<?> close() {
    withdraw();
    return enqueue(this::releaseHash);
  }

  /** Like {@link #close}, in the background: a failover can end thousands of requests at once. */
  void abandon() {
    withdraw();
    parts.inBackground(this, () -> enqueue(this::releaseHash));
  }

  private void withdraw() {
    withdrawn = true;
    watch.stop();
    parts.cancel(this);
    parts.cancel(watch);
  }

  private CompletionStage<ExpireHash.Answer> releaseHash() {
    return hash == null ? completedFuture(ExpireHash.Answer.NONE) : hash.release();
  }

  private CompletionStage<ReleaseAnswer> releaseNative() {
    return parts.resume(inner.release(request.resource(), request.id()));
  }
}
