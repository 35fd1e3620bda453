package dev.holdfast.redis.layout;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Party;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/**
 * Parses the stored holders and waiters of a lock, for inspection. Only the Lua scripts write them.
 * The exclusive holder is stored in the lock's main key, its record. Each waiter and each shared
 * holder (of a read lock or semaphore permits) has an entry in a Redis hash.
 *
 * <p>Fields are separated by spaces:
 *
 * <ul>
 *   <li>{@code FLAG}: in a record, {@code w} means that requests are waiting. In a waiter's entry,
 *       {@code f} means that the request is fair. Otherwise it is {@code -}.
 *   <li>{@code BOUND}: when a fixed lease time ends, in Unix milliseconds; zeros for none.
 *   <li>{@code SEQUENCE}: the grant's number, from which its fencing token is derived.
 *   <li>{@code REQUEST}, {@code SESSION}: the ids of the request and of its session.
 *   <li>{@code SINCE}: when the wait began, in Unix milliseconds.
 *   <li>{@code UNITS}: how many permits or read shares are held or requested; {@code all} for an
 *       exclusive waiter.
 *   <li>{@code ABOUT}: the thread name and the caller's note.
 * </ul>
 *
 * <p>A minimum hold, which keeps a lock unavailable for a set time even after its release, is
 * stored as an extra request.
 */
public final class LockRecordParser {

  private static final String MINIMUM_HOLD_PREFIX = "hold:";
  private static final int HOLDER_FIELDS = 6;
  private static final int SHARED_HOLDER_FIELDS = 6;
  private static final int WAITER_FIELDS = 5;

  private LockRecordParser() {}

  /**
   * Parses the record of an exclusive holder: {@code FLAG BOUND SEQUENCE REQUEST SESSION ABOUT}.
   * The sequence also gives the grant time: it is the server's clock in microseconds, unless an
   * earlier grant already had a higher number.
   */
  public static Holder holder(String record, Duration remaining, String clientDescription) {
    String[] fields = split(record, HOLDER_FIELDS);
    return holder(
        fields[2],
        LockView.ALL_UNITS,
        ClientDescriptionCodec.parse(clientDescription, fields[5]),
        remaining);
  }

  /** Whether an entry belongs to a shared holder rather than a waiter. */
  public static boolean isSharedHolder(String entry) {
    return entry.startsWith("h ");
  }

  /** Returns the grant's sequence number from a lock record or a shared holder's entry. */
  public static long sequence(String entry) {
    return Long.parseLong(split(entry, HOLDER_FIELDS)[2]);
  }

  /** Returns the holder's request id from a record. */
  public static String request(String record) {
    return split(record, HOLDER_FIELDS)[3];
  }

  /** Returns the holder's session id from a record. */
  public static String session(String record) {
    return split(record, HOLDER_FIELDS)[4];
  }

  /** Returns the session id from a shared holder's entry. */
  public static String sharedHolderSession(String entry) {
    return split(entry, SHARED_HOLDER_FIELDS)[1];
  }

  /** Parses a shared holder's entry: {@code h SESSION SEQUENCE UNITS BOUND ABOUT}. */
  public static Holder sharedHolder(String entry, Duration remaining, String clientDescription) {
    String[] fields = split(entry, SHARED_HOLDER_FIELDS);
    return holder(
        fields[2],
        Integer.parseInt(fields[3]),
        ClientDescriptionCodec.parse(clientDescription, fields[5]),
        remaining);
  }

  private static Holder holder(String sequenceDigits, int units, Party owner, Duration remaining) {
    long sequence = Long.parseLong(sequenceDigits);
    return new Holder(
        owner,
        Instant.EPOCH.plus(sequence, ChronoUnit.MICROS),
        remaining,
        Token.of(sequence, 0),
        units);
  }

  /** Parses a waiter: {@code FLAG SESSION SINCE UNITS ABOUT}. */
  public static Waiter waiter(String entry, String request, String clientDescription) {
    String[] fields = split(entry, WAITER_FIELDS);
    return new Waiter(
        ClientDescriptionCodec.parse(clientDescription, fields[4]),
        Optional.of(Instant.ofEpochMilli(Long.parseLong(fields[2]))),
        request,
        fields[3].equals("all") ? LockView.ALL_UNITS : Integer.parseInt(fields[3]));
  }

  /** Returns the id of a grant's minimum hold. It serves as both request id and session id. */
  public static String minimumHoldId(long sequence) {
    return String.format(Locale.ROOT, "%s%016d", MINIMUM_HOLD_PREFIX, sequence);
  }

  /** Whether a request is a minimum hold. */
  public static boolean isMinimumHold(String request) {
    return request.startsWith(MINIMUM_HOLD_PREFIX);
  }

  /**
   * Returns a minimum hold as a holder, with the token and time of the grant that it belongs to.
   */
  public static Holder minimumHold(String request, int units, Party owner, Duration remaining) {
    return holder(request.substring(MINIMUM_HOLD_PREFIX.length()), units, owner, remaining);
  }

  private static String[] split(String entry, int count) {
    String[] fields = entry.split(" ", count);
    if (fields.length < count) {
      throw new IllegalArgumentException("Unrecognized lock record in Redis: " + entry);
    }
    return fields;
  }
}
