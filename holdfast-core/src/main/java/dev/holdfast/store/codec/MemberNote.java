package dev.holdfast.store.codec;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The note of a reader of a partition group's member lock. The format is in {@code
 * docs/protocol/partitions.md}.
 *
 * @param id random, and constant while the member runs
 * @param sinceMillis when the member started, by its own clock; it only orders the members
 * @param count the number of partitions
 */
public record MemberNote(Kind kind, long id, long sinceMillis, int count) {

  /** Oldest first. */
  public static final Comparator<MemberNote> SENIORITY =
      Comparator.comparingLong(MemberNote::sinceMillis)
          .thenComparing(MemberNote::id, Long::compareUnsigned);

  private static final Pattern FORMAT =
      Pattern.compile(
          "(member|leaving|failing) id=([0-9a-f]{16}) since=(\\d{1,18}) partitions=(\\d{1,9})( .*)?");
  private static final Pattern OWNER_FORMAT = Pattern.compile("member id=[0-9a-f]{16}( .*)?");

  /** A member has one entry of the first kind. It adds a second entry to announce a state. */
  public enum Kind {
    MEMBER,
    LEAVING,
    FAILING
  }

  /** The lock that each member holds as a reader. */
  public static String memberLock(String group) {
    return group + "/members";
  }

  /** The lock that a partition's worker holds. */
  public static String partitionLock(String group, int index) {
    return group + "/" + index;
  }

  /** Returns empty for the note of any other holder. */
  public static Optional<MemberNote> parse(String note) {
    Matcher fields = FORMAT.matcher(note);
    return fields.matches()
        ? Optional.of(
            new MemberNote(
                Kind.valueOf(fields.group(1).toUpperCase(Locale.ROOT)),
                Long.parseUnsignedLong(fields.group(2), 16),
                Long.parseLong(fields.group(3)),
                Integer.parseInt(fields.group(4))))
        : Optional.empty();
  }

  /** The note of a partition's lock, which names the member that holds or awaits it. */
  public String ownerNote() {
    return String.format(Locale.ROOT, "member id=%016x", id);
  }

  /** Whether the text is the {@link #ownerNote} of any member. */
  public static boolean isOwnerNote(String note) {
    return OWNER_FORMAT.matcher(note).matches();
  }

  /** The same member's note of another kind. */
  public MemberNote as(Kind other) {
    return new MemberNote(other, id, sinceMillis, count);
  }

  /** The stored text. */
  public String text() {
    return String.format(
        Locale.ROOT,
        "%s id=%016x since=%d partitions=%d",
        kind.name().toLowerCase(Locale.ROOT),
        id,
        sinceMillis,
        count);
  }
}
