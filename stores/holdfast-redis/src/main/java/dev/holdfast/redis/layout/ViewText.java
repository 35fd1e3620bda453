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

/** Reads the texts of holders and waiters for people. The scripts alone write them. */
public final class ViewText {

  private static final String HOLD_PREFIX = "hold:";
  private static final int HOLDER_FIELDS = 6;
  private static final int SHARER_FIELDS = 6;
  private static final int WAITER_FIELDS = 5;

  private ViewText() {}

  /**
   * Reads a record: {@code FLAG BOUND SEQUENCE REQUEST SESSION ABOUT}. A sequence is the server's
   * clock in microseconds at the grant, unless the clock was behind an earlier sequence.
   */
  public static Holder holder(String record, Duration remaining, String client) {
    String[] fields = split(record, HOLDER_FIELDS);
    return holder(fields[2], LockView.ALL_UNITS, PartyText.parse(client, fields[5]), remaining);
  }

  /** Whether a text is that of a sharer, and not of a waiter. */
  public static boolean isSharer(String text) {
    return text.startsWith("h ");
  }

  /** The sequence of the grant, from a record or the text of a sharer. */
  public static long sequence(String text) {
    return Long.parseLong(split(text, HOLDER_FIELDS)[2]);
  }

  /** The request that holds, from a record. */
  public static String request(String record) {
    return split(record, HOLDER_FIELDS)[3];
  }

  /** The session that holds, from a record. */
  public static String session(String record) {
    return split(record, HOLDER_FIELDS)[4];
  }

  /** The session that holds, from the text of a sharer. */
  public static String sharerSession(String text) {
    return split(text, SHARER_FIELDS)[1];
  }

  /** Reads a sharer: {@code h SESSION SEQUENCE UNITS BOUND ABOUT}. */
  public static Holder sharer(String text, Duration remaining, String client) {
    String[] fields = split(text, SHARER_FIELDS);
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

  /** Reads a waiter: {@code FLAG SESSION SINCE UNITS ABOUT}. */
  public static Waiter waiter(String text, String request, String client) {
    String[] fields = split(text, WAITER_FIELDS);
    return new Waiter(
        PartyText.parse(client, fields[4]),
        Optional.of(Instant.ofEpochMilli(Long.parseLong(fields[2]))),
        request,
        fields[3].equals("all") ? LockView.ALL_UNITS : Integer.parseInt(fields[3]));
  }

  /** The request and session id of a grant's minimum hold. */
  public static String holdId(long sequence) {
    return String.format(Locale.ROOT, "%s%016d", HOLD_PREFIX, sequence);
  }

  /** Whether a request is a minimum hold. */
  public static boolean isHold(String request) {
    return request.startsWith(HOLD_PREFIX);
  }

  /** A minimum hold, with the token and time of the grant that it belongs to. */
  public static Holder hold(String request, int units, Party party, Duration remaining) {
    return holder(request.substring(HOLD_PREFIX.length()), units, party, remaining);
  }

  private static String[] split(String text, int count) {
    String[] fields = text.split(" ", count);
    if (fields.length < count) {
      throw new IllegalArgumentException("Unrecognized lock record in Redis: " + text);
    }
    return fields;
  }
}
