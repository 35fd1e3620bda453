package dev.holdfast.redis.script;

import java.util.concurrent.CompletionStage;

/** Calls {@code expire-hash-1.lua}. */
public final class ExpireHash {

  private static final Script SCRIPT = Script.EXPIRE_HASH;

  private ExpireHash() {}

  /** The script's reply. */
  public enum Answer {
    /** The request held the hash. */
    DONE,
    /** The request held it, and a waiter was notified. */
    NOTIFIED,
    /** The key is not the request's. */
    OTHER,
    /** There is no key. */
    NONE;

    /** Whether the request held the hash. */
    public boolean found() {
      return this == DONE || this == NOTIFIED;
    }
  }

  /**
   * What to set, in milliseconds.
   *
   * @param lease how long the lease needs the hash; -1 if unknown
   * @param minimum the minimum hold; -1 keeps the current one
   */
  public record Expiry(long lease, long minimum) {
    /** Ends the lease and keeps its minimum hold. */
    public static final Expiry RELEASE = of(0);

    /** Ends the minimum hold and keeps the lease. */
    public static final Expiry NO_MINIMUM = new Expiry(-1, 0);

    /** Changes nothing, and only checks the holder. */
    public static final Expiry UNCHANGED = of(-1);

    /** Ends both. */
    public static final Expiry DELETE = new Expiry(0, 0);

    /** Renews the lease and keeps its minimum hold. */
    public static Expiry of(long lease) {
      return new Expiry(lease, -1);
    }
  }

  /**
   * Sets the expiry of the hash.
   *
   * @param sequence of the native grant; 0 for any
   * @param sharded whether the server is sent the script's sharded form
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner,
      String key,
      String field,
      long sequence,
      Expiry expiry,
      String channel,
      boolean sharded) {
    return runner
        .run(
            SCRIPT,
            new String[] {key},
            field,
            Long.toString(sequence),
            Long.toString(expiry.lease()),
            Long.toString(expiry.minimum()),
            channel,
            sharded ? "PUBLISH" : "")
        .thenApply(ExpireHash::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "done" -> Answer.DONE;
      case "notified" -> Answer.NOTIFIED;
      case "other" -> Answer.OTHER;
      case "none" -> Answer.NONE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
