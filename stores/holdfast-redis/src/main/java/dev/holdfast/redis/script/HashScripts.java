package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptReply.enumParser;
import static dev.holdfast.redis.script.ScriptReply.run;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Calls the scripts that make Holdfast's locks exclude Redisson clients ({@code layout=redisson}).
 * Redisson stores a lock as a Redis hash under the lock's name. A request first acquires the lock
 * in Holdfast's own keys (the native lock), and then acquires that hash.
 */
public final class HashScripts {

  private HashScripts() {}

  /** The reply to an acquire. */
  public sealed interface AcquireReply {}

  /** The request holds the hash. */
  public record Acquired() implements AcquireReply {}

  /** Another holder has the Redisson hash, which expires after {@code remaining} unless renewed. */
  public record Busy(Duration remaining) implements AcquireReply {}

  /** The key contains data that is not a Redisson lock. */
  public record NotALock() implements AcquireReply {}

  /** The reply to setting the expiry of the hash. */
  public enum ExpireReply {
    /** The request held the hash, and the expiry was applied. */
    DONE,
    /** The request held the hash, and a waiter was notified. */
    NOTIFIED,
    /** The key does not belong to the request. */
    OTHER,
    /** The key is missing. */
    NONE;

    /** Whether the request held the hash. */
    public boolean wasHeld() {
      return this == DONE || this == NOTIFIED;
    }
  }

  /**
   * The expiry to set, in milliseconds. The hash lasts until both the lease and the minimum hold
   * (the time for which the lock stays unavailable even after its release) have ended.
   *
   * @param lease the remaining lease time; 0 ends the lease; -1 if unknown
   * @param minimumHold the minimum hold time; 0 removes it; -1 leaves it unchanged
   */
  public record Expiry(long lease, long minimumHold) {
    /** Ends the lease and keeps its minimum hold. */
    public static final Expiry RELEASE = of(0);

    /** Ends the minimum hold and keeps the lease. */
    public static final Expiry END_MINIMUM_HOLD = new Expiry(-1, 0);

    /** Changes nothing, and only checks the holder. */
    public static final Expiry UNCHANGED = of(-1);

    /** Ends both the lease and the minimum hold. */
    public static final Expiry DELETE = new Expiry(0, 0);

    /**
     * Sets the remaining lease time (0 ends the lease; -1 means unknown) and leaves the minimum
     * hold unchanged.
     */
    public static Expiry of(long lease) {
      return new Expiry(lease, -1);
    }
  }

  /** A Redisson client's id and thread id, and the time until its lock expires. */
  public record Owner(String client, String thread, Duration remaining) {}

  /**
   * Acquires the Redisson hash for a request that holds the native lock. {@code sequence} is the
   * sequence number of that grant.
   */
  public static CompletionStage<AcquireReply> acquire(
      ScriptRunner runner, String key, String field, long sequence, long millis) {
    String[] keys = {key};
    return run(
        runner, Script.ACQUIRE_HASH, HashScripts::parseAcquire, keys, field, sequence, millis);
  }

  private static AcquireReply parseAcquire(ScriptReply reply) {
    return switch (reply.prefix()) {
      case "acquired" -> new Acquired();
      case "busy " -> new Busy(reply.toDuration(reply.textFrom(1)));
      case "no-lock" -> new NotALock();
      default -> throw reply.unexpected();
    };
  }

  /**
   * Sets the expiry of the hash.
   *
   * @param sequence the sequence with which the native lock was granted; 0 matches any sequence
   * @param sharded whether the server uses sharded pub/sub; the script then also sends an ordinary
   *     {@code PUBLISH}, to reach unsharded subscribers
   */
  public static CompletionStage<ExpireReply> expire(
      ScriptRunner runner,
      String key,
      String field,
      long sequence,
      Expiry expiry,
      String channel,
      boolean sharded) {
    Object[] arguments = {
      field, sequence, expiry.lease(), expiry.minimumHold(), channel, sharded ? "PUBLISH" : ""
    };
    String[] keys = {key};
    return run(runner, Script.EXPIRE_HASH, enumParser(ExpireReply.class), keys, arguments);
  }

  /** Reads the holder; empty unless the key is a lock that Redisson holds. */
  public static CompletionStage<Optional<Owner>> inspect(ScriptRunner runner, String key) {
    return run(runner, Script.INSPECT_HASH, HashScripts::parseOwner, new String[] {key});
  }

  private static Optional<Owner> parseOwner(ScriptReply reply) {
    return reply.toBoolean(reply.prefix(), "held ", "none")
        ? Optional.of(new Owner(reply.word(2), reply.textFrom(3), reply.toDuration(reply.word(1))))
        : Optional.empty();
  }
}
