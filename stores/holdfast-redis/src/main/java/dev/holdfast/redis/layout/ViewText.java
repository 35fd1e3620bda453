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
 * Parses the stored entries of holders and waiters for inspection. Only the scripts write them. A
 * shared holder holds a read lock or semaphore permits.
 */
public final class ViewText {

  private static final String MINIMUM_HOLD_PREFIX = "hold:";
  private static final int HOLDER_FIELDS = 6;
  private static final int SHARED_HOLDER_FIELDS = 6;
  private static final int WAITER_FIELDS = 5;

  private ViewText() {}

  /**
   * Parses the record of an exclusive holder: {@code FLAG BOUND SEQUENCE REQUEST SESSION ABOUT}.
   * The sequence also gives the grant time: it is the server's clock in microseconds, unless the
   * clock was behind an earlier sequence.
   */
  public static Holder holder(String record, Duration remaining, String client) {
    String[] fields = split(record, HOLDER_FIELDS);
    return holder(fields[2], LockView.ALL_UNITS, PartyText.parse(client, fields[5]), remaining);
  }

  /** Whether an entry belongs to a shared holder rather than a waiter. */
  public static boolean isSharedHolder(String text) {
    return text.startsWith("h ");
  }

  /** Returns the grant's sequence from a record or a shared holder's entry. */
  public static long sequence(String text) {
    return Long.parseLong(split(text, HOLDER_FIELDS)[2]);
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
  public static String sharedHolderSession(String text) {
    return split(text, SHARED_HOLDER_FIELDS)[1];
  }

  /** Parses a shared holder's entry: {@code h SESSION SEQUENCE UNITS BOUND ABOUT}. */
  public static Holder sharedHolder(String text, Duration remaining, String client) {
    String[] fields = split(text, SHARED_HOLDER_FIELDS);
    return holder(
        fields[2], Integer.parseInt(fields[3]), PartyText.parse(client, fields[5]), remaining);
  }

  private static Holder holder(String digits, int units, Party party, Duration remaining) {
    long sequence = Long.parseLong(digits);
    return new Holder(
        party,
        Instant.EPOCH.plus(sequence, ChronoUnit.MICROS),
        remaining,
        Token.of(sequence, 0),
        units);
  }

  /** Parses a waiter: {@code FLAG SESSION SINCE UNITS ABOUT}. */
  public static Waiter waiter(String text, String request, String client) {
    String[] fields = split(text, WAITER_FIELDS);
    return new Waiter(
        PartyText.parse(client, fields[4]),
        Optional.of(Instant.ofEpochMilli(Long.parseLong(fields[2]))),
        request,
        fields[3].equals("all") ? LockView.ALL_UNITS : Integer.parseInt(fields[3]));
  }

  /** Returns the id that a grant's minimum hold uses as both its request id and its session id. */
  public static String minimumHoldId(long sequence) {
    return String.format(Locale.ROOT, "%s%016d", MINIMUM_HOLD_PREFIX, sequence);
  }

  /** Whether a request is a minimum hold. */
  public static boolean isMinimumHold(String request) {
    return request.startsWith(MINIMUM_HOLD_PREFIX);
  }

  /** A minimum hold, with the token and time of the grant that it belongs to. */
  public static Holder minimumHold(String request, int units, Party party, Duration remaining) {
    return holder(request.substring(MINIMUM_HOLD_PREFIX.length()), units, party, remaining);
  }

  private static String[] split(String text, int count) {
    String[] fields = text.split(" ", count);
    if (fields.length < count) {
      throw new IllegalArgumentException("Unrecognized lock record in Redis: " + text);
    }
    return fields;
  }
}
