package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.redis.script.HashScripts.ExpireReply;
import dev.holdfast.redis.script.HashScripts.Expiry;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Holds a Redisson {@code RLock}, which is stored as a Redis hash. With {@code layout=redisson}, a
 * request is first granted Holdfast's own (native) lock and then acquires this hash; {@code
 * sequence} is the number of the native grant. Each grant gets a new instance, so that delayed
 * commands and replies for an earlier grant cannot affect it.
 *
 * <p>Confined to the session's event dispatcher, a serial executor.
 */
final class HashLease {

  private final RedissonSessionState state;
  private final String name;
  private final RequestId id;
  private final long sequence;
  private final Duration ttl;
  private boolean held;
  private @Nullable Duration leaseTime;
  private long leaseStartNanos;
  // The shortest expiry whose write has failed, and so may still arrive.
  private long unconfirmedMillis = Long.MAX_VALUE;
  // Completes when no write of an expiry below the TTL is in flight.
  private CompletableFuture<?> shortWrites = completedFuture(true);

  HashLease(RedissonSessionState state, Request request, long sequence, Duration ttl) {
    this.state = state;
    this.name = request.resource().name();
    this.id = request.id();
    this.sequence = sequence;
    this.ttl = ttl;
  }

  long sequence() {
    return sequence;
  }

  boolean isHeld() {
    return held;
  }

  CompletionStage<HashCommands.Attempt> acquire() {
    long renewalCountAtSend = state.renewalCount;
    return state
        .onDispatcher(state.hashes.acquire(name, id, sequence, expiryMillis()))
        .thenCompose(attempt -> {
          held = attempt.holderRemaining().isEmpty();
          // A session renewal that began during the acquire may have skipped this hash, so
          // renew it here.
          return renewalCountAtSend == state.renewalCount
              ? completedFuture(attempt)
              : renew().thenApply(renewed -> attempt);
        });
  }

  /** Extends the hash if it is held; returns whether it still is. */
  CompletionStage<Boolean> renew() {
    long millis = expiryMillis();
    return !held || millis == 0 ? completedFuture(held) : setExpiry(Expiry.of(millis));
  }

  /** Returns whether the hash is still held. Unlike a renewal, this never publishes a message. */
  CompletionStage<Boolean> verify() {
    return setExpiry(Expiry.UNCHANGED);
  }

  /**
   * Replaces the minimum hold, the time for which the hash remains even if released. Returns
   * whether the hash is still held.
   */
  CompletionStage<Boolean> holdAtLeast(Duration minimum) {
    return setExpiry(new Expiry(expiryMillis(), millis(minimum)));
  }

  private CompletionStage<Boolean> setExpiry(Expiry expiry) {
    return setExpiry(expiry, /* durable= */ true);
  }

  private CompletionStage<Boolean> setExpiry(Expiry expiry, boolean durable) {
    CompletionStage<Boolean> write =
        state.onDispatcher(
            state.hashes.renew(
                name,
                id,
                sequence,
                expiry,
                durable,
                connection -> state.renewalSlack.runner(connection, ttl)));
    if (expiry.lease() >= 0 && expiry.lease() < millis(ttl)) {
      trackShortWrite(write, expiry.lease());
    }
    return write.thenApply(found -> {
      held &= found;
      return held;
    });
  }

  private void trackShortWrite(CompletionStage<Boolean> write, long millis) {
    CompletionStage<Boolean> ended =
        write.exceptionally(failure -> {
          unconfirmedMillis = Math.min(unconfirmedMillis, millis);
          return false;
        });
    shortWrites = CompletableFuture.allOf(shortWrites, ended.toCompletableFuture());
  }

  /**
   * Extends the lease time; returns whether the hash is still held. Every write replaces the hash's
   * expiry, so this waits for the shorter ones, and fails if one of them may still arrive.
   *
   * @param repeated whether this end was confirmed before, so that no pending write is shorter
   */
  CompletionStage<Boolean> extendLeaseTime(Duration time, boolean repeated) {
    if (!repeated && !shortWrites.isDone()) {
      return shortWrites.thenCompose(done -> extendLeaseTime(time, repeated));
    }
    if (!held || isExpired()) {
      return completedFuture(false);
    }
    long neededMillis = Math.min(millis(time), millis(ttl));
    if (!repeated && unconfirmedMillis < neededMillis) {
      return CompletableFuture.failedFuture(
          state
              .hashes
              .errors()
              .unavailable(
                  "has not confirmed the earlier lease time, so it cannot be extended",
                  name,
                  null));
    }
    long nowNanos = state.context.time().nanos();
    if (leaseTime == null || leaseTime.minusNanos(nowNanos - leaseStartNanos).compareTo(time) < 0) {
      leaseTime = time;
      leaseStartNanos = nowNanos;
    }
    return setExpiry(Expiry.of(Math.max(neededMillis, expiryMillis())), /* durable= */ !repeated);
  }

  /** Caps the expiry of later renewals. Only the first call counts. */
  void setLeaseTime(Duration time) {
    if (leaseTime == null) {
      leaseTime = time;
      leaseStartNanos = state.context.time().nanos();
    }
  }

  /** Whether the lease time has passed, after which renewals no longer extend the hash. */
  boolean isExpired() {
    return expiryMillis() == 0;
  }

  CompletionStage<ExpireReply> release() {
    held = false;
    return state.onDispatcher(state.hashes.release(name, id, sequence));
  }

  private long expiryMillis() {
    Duration remaining =
        leaseTime == null
            ? ttl
            : leaseTime.minusNanos(state.context.time().nanos() - leaseStartNanos);
    return millis(remaining.compareTo(ttl) < 0 ? remaining : ttl);
  }

  private static long millis(Duration time) {
    return Math.max(0, time.plusNanos(999_999).toMillis());
  }
}
