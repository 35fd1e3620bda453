package dev.holdfast.redis.redlock;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.PlainLockScripts;
import dev.holdfast.redis.script.PlainLockScripts.ExtendReply;
import dev.holdfast.redis.script.PlainLockScripts.ReleaseReply;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The commands that extend and release one lease. A minimum hold keeps the key for a set time even
 * after the release. Once it is set, every command includes it, so that nodes that missed or lost
 * it catch up.
 *
 * <p>Immutable, because the release for a disconnected node runs later, on a network thread.
 *
 * @param sequence the counter value from which the lease's fencing token is derived
 * @param minimumHoldVersion incremented whenever the minimum hold is set or the lease time is
 *     extended; initially 0
 * @param minimumHoldEndNanos when the minimum hold ends
 * @param maxTtlMillis the maximum TTL of the key
 */
record KeyCommands(
    RedlockContext redlock,
    String key,
    String value,
    long sequence,
    int minimumHoldVersion,
    long minimumHoldEndNanos,
    long maxTtlMillis) {

  KeyCommands(RedlockContext redlock, String key, QuorumAcquire round, long ttlMillis) {
    this(redlock, key, round.value(), round.sequence(), 0, round.startNanos(), ttlMillis);
  }

  /** Replaces the minimum hold by one that starts now. */
  KeyCommands withMinimumHold(Duration minimum, long ttlMillis) {
    long nanos = minimum.toNanos();
    return new KeyCommands(
        redlock,
        key,
        value,
        sequence,
        minimumHoldVersion + 1,
        redlock.now() + nanos,
        Math.max(ttlMillis, toMillisRoundedUp(nanos)));
  }

  /** The same commands, after which delayed ones can no longer shorten the lease. */
  KeyCommands withNextVersion() {
    return new KeyCommands(
        redlock, key, value, sequence, minimumHoldVersion + 1, minimumHoldEndNanos, maxTtlMillis);
  }

  /**
   * Reverts to an earlier minimum hold, with a new version so that it also replaces the minimum
   * hold that nodes have already stored.
   */
  KeyCommands revertedTo(KeyCommands earlier) {
    return minimumHoldVersion == earlier.minimumHoldVersion
        ? this
        : new KeyCommands(
            redlock,
            key,
            value,
            sequence,
            minimumHoldVersion + 1,
            earlier.minimumHoldEndNanos,
            earlier.maxTtlMillis);
  }

  CompletionStage<ExtendReply> extend(ShardConnection connection, long millis, boolean restore) {
    return minimumHoldVersion == 0
        ? PlainLockScripts.extend(
            connection, key, redlock.counterKey(key), value, millis, sequence, restore)
        : PlainLockScripts.extendWithMinimumHold(
            connection, redlock.leaseTarget(key, value, sequence), minimumHold(), millis, restore);
  }

  CompletionStage<ReleaseReply> release(ShardConnection connection) {
    return minimumHoldVersion == 0
        ? PlainLockScripts.release(connection, key, value)
        : PlainLockScripts.releaseWithMinimumHold(
            connection, redlock.leaseTarget(key, value, sequence), minimumHold());
  }

  private PlainLockScripts.MinimumHold minimumHold() {
    return new PlainLockScripts.MinimumHold(
        minimumHoldVersion,
        toMillisRoundedUp(Math.max(0, minimumHoldEndNanos - redlock.now())),
        maxTtlMillis);
  }

  private static long toMillisRoundedUp(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos + 999_999);
  }
}
