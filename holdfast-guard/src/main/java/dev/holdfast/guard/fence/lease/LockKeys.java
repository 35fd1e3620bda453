package dev.holdfast.guard.fence.lease;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * Maps lock names to the keys of the database's locks. All instances and releases must agree on
 * them. Two names that share a key are safe, and merely wait for each other's commits.
 */
final class LockKeys {

  /**
   * The most keys that a transaction takes, which is PostgreSQL's default room for each session.
   * With more names, it takes the keys of their groups, of which there are as many.
   */
  static final int MAX = 64;

  /** "holdfas" in ASCII, and a byte for the group. */
  private static final long FIRST_GROUP = 0x686f_6c64_6661_7300L;

  /** Omits the SQL store's schema, which only some addresses show. */
  private static final Pattern PREFIX = Pattern.compile("[?&]prefix=(?:[^&]*\\.)?([^&]*)");

  private LockKeys() {}

  /** A positive key. Of the store, only the prefix counts: a server can have many addresses. */
  static long of(String storeLocation, String name) {
    Matcher option = PREFIX.matcher(storeLocation);
    String prefix = option.find() ? option.group(1) : "";
    boolean isDefault = prefix.equals("hf") || prefix.equals("holdfast");
    byte[] text = ((isDefault ? "" : prefix) + "\n" + name).getBytes(UTF_8);
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text)).getLong() >>> 1;
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("Every JDK has SHA-256", impossible);
    }
  }

  /** The keys for a commit, in the order that prevents deadlocks. */
  static List<Long> toTake(Collection<GuardedLease> leases) {
    LongStream keys = leases.stream().mapToLong(GuardedLease::key);
    return (leases.size() > MAX ? keys.map(LockKeys::group) : keys)
        .distinct()
        .sorted()
        .boxed()
        .toList();
  }

  /** All keys that an earlier holder of these locks may have taken. */
  static List<Long> toAwait(Collection<GuardedLease> leases) {
    return leases.stream()
        .flatMapToLong(it -> LongStream.of(it.key(), group(it.key())))
        .distinct()
        .boxed()
        .toList();
  }

  private static long group(long key) {
    return FIRST_GROUP + key % MAX;
  }
}
