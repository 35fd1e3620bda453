package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.redis.script.ExpireHash;
import dev.holdfast.redis.script.ExpireHash.Expiry;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The hash of one native grant. A new grant gets a new instance, so that delayed commands and
 * answers of the old one cannot affect it. Confined to the session's dispatcher.
 */
final class HashLease {

  private final SessionParts parts;
  private final String name;
  private final RequestId id;
  private final long sequence;
  private final Duration ttl;
  private boolean held;
  private @Nullable Duration leaseTime;
  private long leaseStartNanos;

  HashLease(SessionParts parts, Request request, long sequence, Duration ttl) {
    this.parts = parts;
    this.name = request.resource().name();
    this.id = request.id();
    this.sequence = sequence;
    this.ttl = ttl;
  }

  long sequence() {
    return sequence;
  }

  boolean held() {
    return held;
  }

  CompletionStage<Hashes.Attempt> acquire() {
    long renewals = parts.renewals;
    return parts
        .resume(parts.hashes.acquire(name, id, sequence, expiryMillis()))
        .thenCompose(
            attempt -> {
              held = attempt.busyFor().isEmpty();
              // A session renewal that began meanwhile may have skipped this hash.
              return renewals == parts.renewals
                  ? completedFuture(attempt)
                  : renew().thenApply(renewed -> attempt);
            });
  }

  /** Extends the hash if it is held; answers whether it still is. */
  CompletionStage<Boolean> renew() {
    long millis = expiryMillis();
    return !held || millis == 0 ? completedFuture(held) : expire(Expiry.of(millis));
  }

  /** Answers whether the hash is still held. Publishes nothing, which a renewal may. */
  CompletionStage<Boolean> verify() {
    return expire(Expiry.UNCHANGED);
  }

  /** Replaces the minimum hold; answers whether the hash is still held. */
  CompletionStage<Boolean> holdAtLeast(Duration minimum) {
    return expire(new Expiry(expiryMillis(), millis(minimum)));
  }

  private CompletionStage<Boolean> expire(Expiry expiry) {
    return parts
        .resume(parts.hashes.renew(name, id, sequence, expiry))
        .thenApply(
            found -> {
              held &= found;
              return held;
            });
  }

  /** Caps the expiry of later renewals. Only the first call counts. */
  void limit(Duration time) {
    if (leaseTime == null) {
      leaseTime = time;
      leaseStartNanos = parts.context.time().nanos();
    }
  }

  /** Whether the lease time has passed, after which renewals no longer extend the hash. */
  boolean expired() {
    return expiryMillis() == 0;
  }

  CompletionStage<ExpireHash.Answer> release() {
    held = false;
    return parts.resume(parts.hashes.release(name, id, sequence));
  }

  private long expiryMillis() {
    Duration left =
        leaseTime == null
            ? ttl
            : leaseTime.minusNanos(parts.context.time().nanos() - leaseStartNanos);
    return millis(left.compareTo(ttl) < 0 ? left : ttl);
  }

  private static long millis(Duration time) {
    return Math.max(0, time.plusNanos(999_999).toMillis());
  }
}
