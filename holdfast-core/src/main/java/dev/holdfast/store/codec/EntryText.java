package dev.holdfast.store.codec;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The value of a queue entry. A value in another format counts as a request for all units.
 *
 * @param request the request id; empty in a session record or a foreign value
 * @param units the units requested or held
 * @param sinceMillis the creation time on the client's wall clock; 0 if unknown
 * @param bound the lease time, if there is one
 * @param endsMillis the end of the lease time on the client's wall clock; for display only
 * @param party the requester
 * @param minimum the minimum hold, if there is one
 */
public record EntryText(
    String request,
    int units,
    long sinceMillis,
    Optional<Duration> bound,
    long endsMillis,
    Party party,
    Optional<Minimum> minimum) {

  /**
   * A minimum hold.
   *
   * @param sequence the grant that it belongs to
   * @param owner the holder's session; 0 if nobody works under this entry
   * @param endsMillis its end: enforced on ZooKeeper's leader clock, only displayed on etcd
   */
  public record Minimum(long sequence, long owner, long endsMillis) {}

  private static final String VERSION = "1";

  private static final int TEXT_MAX = 1_000;
  private static final String ALL = "all";

  /** A session record. */
  public EntryText(long sinceMillis, Party party) {
    this("", 1, sinceMillis, Optional.empty(), 0, party, Optional.empty());
  }

  /** A new request. */
  public EntryText(RequestId request, int units, long sinceMillis, Party party) {
    this(request.value(), units, sinceMillis, Optional.empty(), 0, party, Optional.empty());
  }

  /** Describes this client, with the thread name and note truncated for storage. */
  public static Party partyOf(StoreContext context, String thread, String note) {
    return new Party(
        context.clientName(), context.host(), context.pid(), shortened(thread), shortened(note));
  }

  /** The same with fewer units. */
  public EntryText withUnits(int fewer) {
    return new EntryText(request, fewer, sinceMillis, bound, endsMillis, party, minimum);
  }

  /** The same with another minimum hold, or none. */
  public EntryText withMinimum(Optional<Minimum> other) {
    return new EntryText(request, units, sinceMillis, bound, endsMillis, party, other);
  }

  /** Only a minimum hold. It has another id, so that a repeated release does not find it. */
  public EntryText holdOnly(long sequence, long untilMillis) {
    return new EntryText(
        "hold:" + request,
        units,
        sinceMillis,
        Optional.empty(),
        0,
        party,
        Optional.of(new Minimum(sequence, 0, untilMillis)));
  }

  /** The same with a bounded lease. */
  public EntryText bounded(Duration leaseTime, long nowMillis) {
    long millis = millis(leaseTime);
    return new EntryText(
        request,
        units,
        sinceMillis,
        Optional.of(Duration.ofMillis(millis)),
        nowMillis + millis,
        party,
        minimum);
  }

  /** Rounds up, and caps at a thousand years. */
  private static long millis(Duration leaseTime) {
    Duration max = Duration.ofDays(365_000);
    return leaseTime.compareTo(max) > 0
        ? max.toMillis()
        : Math.max(1, leaseTime.plusNanos(999_999).toMillis());
  }

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder(160);
    Words.append(text, "v", VERSION);
    if (!request.isEmpty()) {
      Words.append(text, "request", request);
    }
    Words.append(text, "units", units == Request.ALL ? ALL : Integer.toString(units));
    Words.append(text, "since", Long.toString(sinceMillis));
    bound.ifPresent(
        time -> {
          Words.append(text, "lease", Long.toString(time.toMillis()));
          Words.append(text, "ends", Long.toString(endsMillis));
        });
    minimum.ifPresent(
        hold -> {
          Words.append(text, "hold", Long.toString(hold.sequence()));
          Words.append(text, "owner", Long.toString(hold.owner()));
          Words.append(text, "until", Long.toString(hold.endsMillis()));
        });
    Words.append(text, "client", party.client());
    Words.append(text, "host", party.host());
    Words.append(text, "pid", Long.toString(party.pid()));
    Words.append(text, "thread", party.thread());
    Words.append(text, "note", party.note());
    return text.toString();
  }

  /** Parses a value, ignoring malformed fields. */
  public static EntryText parse(String text) {
    Map<String, String> words = isOurs(text) ? Words.read(text) : Map.of();
    long units = Words.number(words, "units");
    long lease = Words.number(words, "lease");
    return new EntryText(
        words.getOrDefault("request", ""),
        units > 0 && units < Request.ALL ? (int) units : Request.ALL,
        Words.number(words, "since"),
        lease > 0 ? Optional.of(Duration.ofMillis(lease)) : Optional.empty(),
        Words.number(words, "ends"),
        new Party(
            words.getOrDefault("client", ""),
            words.getOrDefault("host", ""),
            Words.number(words, "pid"),
            words.getOrDefault("thread", ""),
            // A foreign value, such as that of a Go election candidate, is shown as the note.
            words.getOrDefault("note", isOurs(text) ? "" : shortened(text))),
        words.containsKey("hold")
            ? Optional.of(
                new Minimum(
                    Words.number(words, "hold"),
                    Words.number(words, "owner"),
                    Words.number(words, "until")))
            : Optional.empty());
  }

  /** Whether a value has this format. */
  public static boolean isOurs(String text) {
    return text.startsWith("v=" + VERSION + " ");
  }

  /** Truncates a long string without splitting a surrogate pair. */
  public static String shortened(String text) {
    if (text.length() <= TEXT_MAX) {
      return text;
    }
    int end = Character.isHighSurrogate(text.charAt(TEXT_MAX - 1)) ? TEXT_MAX - 1 : TEXT_MAX;
    return text.substring(0, end);
  }
}
