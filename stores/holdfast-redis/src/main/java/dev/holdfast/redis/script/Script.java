package dev.holdfast.redis.script;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A Lua script, ready to send to Redis: the shared library functions that it uses are already
 * inserted into its text (linked). The number in the file name is the number of keys that every
 * call passes. Immutable.
 */
public final class Script {

  // PLAIN scripts operate on single-key locks, and HASH scripts on Redisson's lock hashes.
  static final Script ACKNOWLEDGE_REVOCATION = new Script("acknowledge-revocation-1.lua");
  static final Script ACQUIRE_HASH = new Script("acquire-hash-1.lua");
  static final Script ACQUIRE_PLAIN = new Script("take-plain-2.lua");
  static final Script AWAIT_GRACE = new Script("await-grace-3.lua");
  static final Script AWAIT_LATCH = new Script("await-latch-4.lua");
  static final Script BATCH_CHECKS = new Script("batch-checks-1.lua");
  static final Script BATCH_EXTENSIONS = new Script("batch-extensions-1.lua");
  static final Script BATCH_LOCKS = new Script("batch-locks-1.lua");
  static final Script CANCEL_LATCH_AWAIT = new Script("leave-latch-2.lua");
  static final Script CHANGE_PERMITS = new Script("change-permits-5.lua");
  static final Script CLOSE_SESSION = new Script("close-session-2.lua");
  static final Script COUNT_LATCH_DOWN = new Script("count-latch-down-4.lua");
  static final Script DELETE_LATCH = new Script("delete-latch-4.lua");
  static final Script END_MINIMUM_HOLD = new Script("end-hold-6.lua");
  static final Script EXPIRE_HASH = new Script("expire-hash-1.lua");
  static final Script EXTEND_LEASE_TIME = new Script("extend-lock-4.lua");
  static final Script EXTEND_PLAIN = new Script("extend-plain-2.lua");
  static final Script EXTEND_PLAIN_WITH_MINIMUM_HOLD = new Script("hold-plain-3.lua");
  static final Script EXTEND_SESSION = new Script("extend-session-1.lua");
  static final Script INSPECT_HASH = new Script("inspect-hash-1.lua");
  static final Script INSPECT_HEAD = new Script("inspect-head-6.lua");
  static final Script INSPECT_LATCH = new Script("inspect-latch-3.lua");
  static final Script INSPECT_LOCK = new Script("inspect-lock-6.lua");
  static final Script INSPECT_PLAIN = new Script("look-plain-2.lua");
  static final Script MOVE_REQUEST = new Script("rebase-lock-4.lua");
  static final Script OPEN_SESSION = new Script("open-session-3.lua");
  static final Script PUBLISH_ACTIVITY = new Script("publish-activity-2.lua");
  static final Script RAISE_PLAIN_COUNTER = new Script("raise-plain-2.lua");
  static final Script RAISE_SEQUENCE = new Script("raise-sequence-1.lua");
  static final Script READ_ACTIVITY = new Script("read-activity-2.lua");
  static final Script READ_LATCH = new Script("read-latch-2.lua");
  static final Script READ_PERMITS = new Script("read-permits-4.lua");
  static final Script RECLAIM_LOCK = new Script("reclaim-lock-5.lua");
  public static final Script RELEASE_LOCK = new Script("release-lock-5.lua");
  static final Script RELEASE_PLAIN = new Script("free-plain-1.lua");
  static final Script RELEASE_SOME_UNITS = new Script("shrink-lock-5.lua");
  static final Script REQUEST_LOCK = new Script("request-lock-5.lua");
  static final Script REQUEST_LOCKS = new Script("request-locks-1.lua");
  static final Script REVOKE_LEASE = new Script("revoke-lease-1.lua");
  static final Script SAMPLE_SWEEP_CANDIDATES = new Script("sample-index-2.lua");
  static final Script SET_LATCH = new Script("set-latch-4.lua");
  static final Script SET_MINIMUM_HOLD = new Script("hold-lock-6.lua");
  static final Script START_LEASE_TIME = new Script("settle-lock-4.lua");
  static final Script SWEEP_LATCH = new Script("sweep-latch-4.lua");
  static final Script SWEEP_LOCK = new Script("sweep-lock-5.lua");
  static final Script WRITE_REPLICATION_MARKER = new Script("mark-write-1.lua");

  /**
   * The scripts of Holdfast's own key layout, with sessions and queues. They are preloaded on each
   * new connection.
   */
  public static final List<Script> NATIVE =
      List.of(
          ACKNOWLEDGE_REVOCATION,
          AWAIT_GRACE,
          AWAIT_LATCH,
          BATCH_CHECKS,
          BATCH_EXTENSIONS,
          BATCH_LOCKS,
          CHANGE_PERMITS,
          CLOSE_SESSION,
          COUNT_LATCH_DOWN,
          DELETE_LATCH,
          END_MINIMUM_HOLD,
          EXTEND_LEASE_TIME,
          EXTEND_SESSION,
          SET_MINIMUM_HOLD,
          INSPECT_HEAD,
          INSPECT_LATCH,
          INSPECT_LOCK,
          CANCEL_LATCH_AWAIT,
          WRITE_REPLICATION_MARKER,
          OPEN_SESSION,
          PUBLISH_ACTIVITY,
          RAISE_SEQUENCE,
          READ_ACTIVITY,
          READ_LATCH,
          READ_PERMITS,
          MOVE_REQUEST,
          RECLAIM_LOCK,
          RELEASE_LOCK,
          REQUEST_LOCK,
          REQUEST_LOCKS,
          REVOKE_LEASE,
          SAMPLE_SWEEP_CANDIDATES,
          SET_LATCH,
          START_LEASE_TIME,
          RELEASE_SOME_UNITS,
          SWEEP_LATCH,
          SWEEP_LOCK);

  /**
   * The scripts of the plain format, in which a lock is a single key with a TTL, as in other Redis
   * lock clients.
   */
  public static final List<Script> PLAIN =
      List.of(
          EXTEND_PLAIN,
          RELEASE_PLAIN,
          EXTEND_PLAIN_WITH_MINIMUM_HOLD,
          INSPECT_PLAIN,
          RAISE_PLAIN_COUNTER,
          ACQUIRE_PLAIN);

  /** The additional scripts of {@code layout=redisson}, which are loaded on first use. */
  static final List<Script> REDISSON = List.of(ACQUIRE_HASH, EXPIRE_HASH, INSPECT_HASH);

  /** Every script. */
  public static final List<Script> ALL =
      Stream.of(NATIVE, PLAIN, REDISSON).flatMap(List::stream).toList();

  /** A script error contains the script's digest and a line number in its linked text. */
  private static final Pattern ERROR_LOCATION =
      Pattern.compile("([0-9a-f]{40}).*?user_script:(\\d+)", Pattern.DOTALL);

  private final String file;
  private final LinkedScript text;
  private final Variant standard;
  private final Variant sharded;

  private Script(String file) {
    this.file = file;
    this.text = LinkedScript.load(file);
    this.standard = Variant.of(text.text());
    this.sharded = Variant.of(toSharded(text.text()));
  }

  /** Replaces the pub/sub commands by their sharded equivalents. */
  private static String toSharded(String text) {
    return text.replace("call('PUBLISH', ", "call('SPUBLISH', ")
        .replace("call('PUBSUB', 'NUMSUB', ", "call('PUBSUB', 'SHARDNUMSUB', ");
  }

  /**
   * The standard or sharded variant of a script.
   *
   * @param text the linked text
   * @param digest the SHA-1 of the text, for {@code EVALSHA}
   */
  public record Variant(String text, String digest) {

    private static Variant of(String text) {
      return new Variant(text, sha1(text));
    }
  }

  /** Returns the name of the resource file. */
  public String file() {
    return file;
  }

  /** Returns the text of the standard variant. */
  public String text() {
    return standard.text();
  }

  /** Returns the SHA-1 of {@link #text}. */
  public String digest() {
    return standard.digest();
  }

  /**
   * Returns the variant for a server. The variants differ only in their pub/sub commands.
   *
   * @param shardedPubSub whether the server uses sharded pub/sub
   */
  public Variant variant(boolean shardedPubSub) {
    return shardedPubSub ? sharded : standard;
  }

  private boolean hasDigest(String digest) {
    return standard.digest().equals(digest) || sharded.digest().equals(digest);
  }

  /** Finds the command, source file and line that a server's error message refers to. */
  public static Optional<String> errorLocation(String error) {
    Matcher location = ERROR_LOCATION.matcher(error);
    if (!location.find()) {
      return Optional.empty();
    }
    return ALL.stream()
        .filter(script -> script.hasDigest(location.group(1)))
        .findAny()
        .map(script -> script.text.origin(Integer.parseInt(location.group(2))).orElse(script.file));
  }

  private static String sha1(String text) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-1");
      return HexFormat.of().formatHex(digest.digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java platform has SHA-1", e);
    }
  }

  @Override
  public String toString() {
    return file;
  }
}
