package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptReply.enumParser;
import static dev.holdfast.redis.script.ScriptReply.run;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Calls, on one Redis node, the scripts of the plain format: the single-key lock that {@code
 * redis-plain://} and Redlock use. A lock is a key with a TTL whose value identifies the lease. A
 * separate counter key holds the node's last sequence number for the lock, from which fencing
 * tokens are derived.
 */
public final class PlainLockScripts {

  /** Matches the value of a key with a minimum hold: a prefix, then the lease's own value. */
  private static final Pattern MINIMUM_HOLD_VALUE = Pattern.compile("hf:[0-9]+:(hf:.*)");

  private PlainLockScripts() {}

  /** The reply to an acquire. */
  public sealed interface AcquireReply {}

  /** The lock is acquired, with this node's sequence number for the grant. */
  public record Granted(long sequence) implements AcquireReply {}

  /**
   * Another owner holds the lock.
   *
   * @param publishesRelease whether the holder publishes a message when it releases the lock
   * @param millisLeft the key's remaining TTL; negative for none
   * @param value a prefix of the holder's value, long enough to distinguish holders
   */
  public record Held(boolean publishesRelease, long millisLeft, String value)
      implements AcquireReply {}

  /** No sequence number is left. */
  public record Exhausted() implements AcquireReply {}

  /** The reply to raising the counter. */
  public enum RaiseReply {
    /** The key has the lease's value, and the counter is now at least its sequence number. */
    RAISED,
    /** The key has another value. */
    OTHER,
    /** The key is missing. */
    NONE
  }

  /** The reply to an extension. */
  public enum ExtendReply {
    /** The lease is extended. */
    EXTENDED,
    /** The key was missing and has been recreated. */
    RESTORED,
    /** The key has another value. */
    OTHER,
    /** The key is missing and was not recreated. */
    NONE
  }

  /** The reply to a release. */
  public enum ReleaseReply {
    /** The key had the lease's value, and is released. */
    FREED,
    /** The key has another value. */
    OTHER,
    /** The key is missing. */
    NONE
  }

  /**
   * The keys of a lock, and the value and sequence number that identify a lease. The {@code state}
   * key stores the deadlines of a lease that has a minimum hold.
   */
  public record LeaseTarget(
      String key, String counter, String state, String value, long sequence) {}

  /**
   * A minimum hold: the time for which the lock stays unavailable even after its release.
   *
   * @param version the version of this minimum hold within its lease; a node keeps the highest
   *     version
   * @param millisLeft the remaining time of the minimum hold; 0 for none
   * @param maxTtlMillis the upper limit of the key's TTL
   */
  public record MinimumHold(int version, long millisLeft, long maxTtlMillis) {
    /** A minimum hold of zero length with the highest version, which overrides any other. */
    public static final MinimumHold REVOKED = new MinimumHold(Integer.MAX_VALUE, 0, 0);
  }

  /**
   * The holder of a lock on one node.
   *
   * @param millisLeft the key's remaining TTL; negative for none
   * @param sequence the node's last sequence number for the lock; 0 for none
   * @param value the holder's value
   * @param leaseEnded whether only the minimum hold is left
   * @param minimumHoldMillis the remaining time of the minimum hold; 0 for none
   */
  public record Holder(
      long millisLeft, long sequence, String value, boolean leaseEnded, long minimumHoldMillis) {

    /** Returns the value that the lease was granted with, without a minimum hold's prefix. */
    public String leaseValue() {
      Matcher wrapped = MINIMUM_HOLD_VALUE.matcher(value);
      return wrapped.matches() ? wrapped.group(1) : value;
    }
  }

  /** Tries to acquire a lock. */
  public static CompletionStage<AcquireReply> acquire(
      ScriptRunner runner, String key, String counter, String value, long millis) {
    String[] keys = {key, counter};
    return run(runner, Script.ACQUIRE_PLAIN, PlainLockScripts::parseAcquire, keys, value, millis);
  }

  private static AcquireReply parseAcquire(ScriptReply reply) {
    return switch (reply.prefix()) {
      case "granted " -> new Granted(reply.toSequence(reply.textFrom(1)));
      // "ours" means that the holder is a Holdfast client, which publishes its release.
      case "held " ->
          new Held(
              reply.toBoolean(reply.word(1), "ours", "others"),
              reply.toLong(reply.word(2)),
              reply.textFrom(3));
      case "exhausted" -> new Exhausted();
      default -> throw reply.unexpected();
    };
  }

  /** Raises the counter to {@code sequence} if the key has the given value. */
  public static CompletionStage<RaiseReply> raiseCounter(
      ScriptRunner runner, String key, String counter, String value, long sequence) {
    String[] keys = {key, counter};
    return run(
        runner, Script.RAISE_PLAIN_COUNTER, enumParser(RaiseReply.class), keys, value, sequence);
  }

  /** Extends a lease; recreates a missing key only if {@code restore} is set. */
  public static CompletionStage<ExtendReply> extend(
      ScriptRunner runner,
      String key,
      String counter,
      String value,
      long millis,
      long sequence,
      boolean restore) {
    String[] keys = {key, counter};
    var parser = enumParser(ExtendReply.class);
    return run(runner, Script.EXTEND_PLAIN, parser, keys, value, millis, sequence, restore ? 1 : 0);
  }

  /** Releases a lock if its key has the given value. */
  public static CompletionStage<ReleaseReply> release(
      ScriptRunner runner, String key, String value) {
    return run(
        runner, Script.RELEASE_PLAIN, enumParser(ReleaseReply.class), new String[] {key}, value);
  }

  /**
   * Extends a lease that has a minimum hold. An ended lease is recreated only if {@code restore} is
   * set.
   */
  public static CompletionStage<ExtendReply> extendWithMinimumHold(
      ScriptRunner runner,
      LeaseTarget target,
      MinimumHold minimumHold,
      long millis,
      boolean restore) {
    String[] keys = {target.key, target.counter, target.state};
    Object[] arguments = {
      target.value,
      millis,
      target.sequence,
      restore ? 1 : 0,
      minimumHold.version,
      minimumHold.millisLeft,
      minimumHold.maxTtlMillis
    };
    return run(
        runner,
        Script.EXTEND_PLAIN_WITH_MINIMUM_HOLD,
        PlainLockScripts::parseMinimumHoldReply,
        keys,
        arguments);
  }

  private static ExtendReply parseMinimumHoldReply(ScriptReply reply) {
    return reply.text().equals("updated")
        ? ExtendReply.EXTENDED
        : reply.toEnum(reply.text(), ExtendReply.class);
  }

  /** Releases a lease. Its key remains until the minimum hold ends. */
  public static CompletionStage<ReleaseReply> releaseWithMinimumHold(
      ScriptRunner runner, LeaseTarget target, MinimumHold minimumHold) {
    return extendWithMinimumHold(runner, target, minimumHold, /* millis= */ 0, /* restore= */ false)
        .thenApply(reply ->
            switch (reply) {
              case EXTENDED, RESTORED -> ReleaseReply.FREED;
              case OTHER -> ReleaseReply.OTHER;
              case NONE -> ReleaseReply.NONE;
            });
  }

  /** Reads the holder. A lock with a minimum hold needs a second call, for its state key. */
  public static CompletionStage<Optional<Holder>> inspect(
      ScriptRunner runner, String key, String counter, String state) {
    return read(runner, key, counter)
        .thenCompose(first ->
            hasMinimumHold(first)
                ? read(runner, key, state)
                    .thenApply(second -> hasMinimumHold(second) ? second : first)
                : CompletableFuture.completedFuture(first));
  }

  private static boolean hasMinimumHold(Optional<Holder> holder) {
    return holder.isPresent() && MINIMUM_HOLD_VALUE.matcher(holder.get().value()).matches();
  }

  private static CompletionStage<Optional<Holder>> read(ScriptRunner runner, String... keys) {
    return run(runner, Script.INSPECT_PLAIN, PlainLockScripts::parseHolder, keys);
  }

  private static Optional<Holder> parseHolder(ScriptReply reply) {
    if (reply.toBoolean(reply.prefix(), "free", "held ")) {
      return Optional.empty();
    }
    long ttl = reply.toLong(reply.word(1));
    // The sequence, followed by the deadlines of the lease and its minimum hold if there is one.
    long[] state = Stream.of(reply.word(2).split(":", -1)).mapToLong(reply::toLong).toArray();
    boolean hasState = state.length >= 3;
    boolean leaseEnded = hasState && remaining(ttl, state[1]) == 0;
    long minimumHoldMillis = hasState ? remaining(ttl, state[2]) : 0;
    return Optional.of(new Holder(ttl, state[0], reply.textFrom(3), leaseEnded, minimumHoldMillis));
  }

  /**
   * Returns the time until a deadline. The state key stores each deadline in milliseconds before
   * the key's expiry, or as a negative number if there is none.
   */
  private static long remaining(long ttlMillis, long millisBeforeExpiry) {
    return millisBeforeExpiry < 0 ? 0 : Math.max(0, ttlMillis - millisBeforeExpiry);
  }
}
