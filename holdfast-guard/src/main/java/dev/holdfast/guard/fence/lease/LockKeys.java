package dev.holdfast.guard.fence.lease;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.sql.NamedLockSql;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps lock names to the keys of the database's locks. All instances and releases must agree on
 * them. Two names that share a key are safe, and merely wait for each other's commits.
 */
final class LockKeys {

  /** PostgreSQL's default room for each session. It is also the number of groups. */
  static final int MAX = 64;

  /** {@code GET_LOCK} has no limit, but becomes slow with many keys. */
  private static final int MAX_FOR_SESSION = 1024;

  /** Readers have keys of their own, and several, because {@code GET_LOCK} is never shared. */
  static final int READER_SLOTS = 4;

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

  /**
   * The keys for a commit, in the order that prevents deadlocks. Too many names are replaced by
   * their groups.
   */
  static List<Long> toTake(Collection<LeaseKey> leases, NamedLockSql sql, int readerSlot) {
    boolean grouped = leases.size() > (sql.endsWithTransaction() ? MAX : MAX_FOR_SESSION);
    return leases.stream()
        .map(it ->
            grouped
                ? group(it.value())
                : it.isExclusive() ? it.value() : reader(it.value(), readerSlot))
        .distinct()
        .sorted()
        .toList();
  }

  /** All keys that an earlier holder may have taken, unless it shares the lock with this one. */
  static List<Long> toAwait(Collection<LeaseKey> leases) {
    Set<Long> keys = new LinkedHashSet<>();
    for (LeaseKey lease : leases) {
      keys.add(lease.value());
      keys.add(group(lease.value()));
      for (int slot = 0; lease.isExclusive() && slot < READER_SLOTS; slot++) {
        keys.add(reader(lease.value(), slot));
      }
    }
    return List.copyOf(keys);
  }

  private static long reader(long key, int slot) {
    return key ^ (slot + 1);
  }

  private static long group(long key) {
    return FIRST_GROUP + key % MAX;
  }
}
