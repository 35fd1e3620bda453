package dev.holdfast.zookeeper.layout;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.codec.KeyValueCodec;
import java.util.Optional;

/**
 * The name of a queue node, {@code v1~SESSION~UNITS~REQUEST~lock-COUNTER}. It carries enough
 * information to determine the holders from one listing. SESSION is the session ID in hexadecimal,
 * or {@code hold} for the persistent node of a minimum hold. UNITS is the requested share of the
 * resource, such as a number of permits, or {@code all} for exclusive access. REQUEST is the
 * request ID.
 *
 * <p>Any other name that ends in the word {@code lock-COUNTER}, such as one written by Curator or a
 * later Holdfast version, counts as an exclusive request.
 *
 * @param name the whole name
 * @param id the request ID
 * @param session the owning session; 0 for a minimum hold or an unknown format
 * @param units the units requested; after a downgrade or partial release, the node's data has fewer
 * @param counter the suffix that ZooKeeper appended
 */
public record EntryName(String name, RequestId id, long session, int units, int counter) {
  private static final String VERSION = "v1~";
  private static final String MINIMUM_HOLD_PREFIX = VERSION + "hold~";
  private static final String COUNTER_PREFIX = "lock-";
  private static final int COUNTER_DIGITS = 10;

  /** The name to which ZooKeeper appends the counter. */
  public static String prefix(long session, int units, RequestId id) {
    return VERSION
        + Long.toHexString(session)
        + "~"
        + (units == Request.ALL ? "all" : Integer.toString(units))
        + "~"
        + NodePaths.escape(id.value())
        + "~"
        + COUNTER_PREFIX;
  }

  /** The path of an entry's minimum hold. It has the same counter, and so the same position. */
  public static String minimumHoldPath(String entryPath) {
    String name = NodePaths.name(entryPath);
    return NodePaths.parent(entryPath)
        + "/"
        + MINIMUM_HOLD_PREFIX
        + name.substring(name.indexOf('~', VERSION.length()) + 1);
  }

  /** The counter in the path of a queue node. */
  public static int counterOf(String entryPath) {
    return Integer.parseInt(
        entryPath,
        entryPath.lastIndexOf(COUNTER_PREFIX) + COUNTER_PREFIX.length(),
        entryPath.length(),
        10);
  }

  /** Parses a child's name; empty if it is not a queue node. */
  public static Optional<EntryName> parse(String name) {
    int prefixIndex = name.lastIndexOf(COUNTER_PREFIX);
    int digits = prefixIndex + COUNTER_PREFIX.length();
    boolean insideWord = prefixIndex > 0 && Character.isLetter(name.charAt(prefixIndex - 1));
    if (prefixIndex < 0 || insideWord || name.length() - digits < COUNTER_DIGITS) {
      return Optional.empty();
    }
    try {
      int counter = Integer.parseInt(name, digits, name.length(), 10);
      return parseFields(name, counter)
          .or(() -> Optional.of(new EntryName(name, new RequestId(name), 0, Request.ALL, counter)));
    } catch (NumberFormatException unrelated) {
      return Optional.empty();
    }
  }

  private static Optional<EntryName> parseFields(String name, int counter) {
    String[] fields = name.split("~", -1);
    if (fields.length != 5 || !name.startsWith(VERSION)) {
      return Optional.empty();
    }
    try {
      long session =
          name.startsWith(MINIMUM_HOLD_PREFIX) ? 0 : Long.parseUnsignedLong(fields[1], 16);
      int units = fields[2].equals("all") ? Request.ALL : Integer.parseInt(fields[2]);
      return units > 0
          ? Optional.of(
              new EntryName(
                  name, new RequestId(KeyValueCodec.decode(fields[3])), session, units, counter))
          : Optional.empty();
    } catch (NumberFormatException foreign) {
      return Optional.empty();
    }
  }

  /** Whether this is the persistent node of a minimum hold. */
  public boolean isMinimumHold() {
    return name.startsWith(MINIMUM_HOLD_PREFIX);
  }

  /**
   * Whether the counter has overflowed. ZooKeeper then assigns either the maximum value repeatedly,
   * or negative values.
   */
  public boolean overflowed() {
    return counter < 0 || counter == Integer.MAX_VALUE;
  }
}
