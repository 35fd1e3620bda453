package dev.holdfast.store.codec;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The value that etcd or ZooKeeper stores for one request in a resource's queue, as {@code
 * name=value} pairs. A foreign value (one that other software wrote in another format) counts as a
 * request for all units.
 *
 * @param request the request id; empty if the value describes a session or is foreign
 * @param units the permits or lock shares requested or held; {@link Request#ALL} for an exclusive
 *     lock
 * @param sinceMillis the creation time on the client's wall clock; 0 if unknown
 * @param leaseTime how long the request may hold the resource, if that is limited
 * @param endsMillis the end of the lease time on the client's wall clock; for display only
 * @param party the requester's identity: client, host, process, thread and note
 * @param minimumHold the minimum hold, if there is one
 * @param offset what the grant's sequence adds to the entry's revision, see {@link FloorValue};
 *     provisional until the request is granted
 */
public record EntryValue(
    String request,
    int units,
    long sinceMillis,
    Optional<Duration> leaseTime,
    long endsMillis,
    Party party,
    Optional<StoredMinimumHold> minimumHold,
    long offset) {

  /**
   * A minimum hold, which keeps a lock held until a given time even after release.
   *
   * @param sequence the revision of the entry that the minimum hold belongs to
   * @param owner the holder's session; 0 if only the minimum hold remains
   * @param endsMillis when the minimum hold ends. ZooKeeper enforces this time on its leader's
   *     clock; on etcd it is only for display
   */
  public record StoredMinimumHold(long sequence, long owner, long endsMillis) {}

  private static final String VERSION = "1";

  private static final int TEXT_LENGTH_MAX = 1_000;
  private static final String ALL = "all";

  /** Creates a value that describes a session rather than a request. */
  public EntryValue(long sinceMillis, Party party) {
    this("", 1, sinceMillis, Optional.empty(), 0, party, Optional.empty(), 0);
  }

  /** A new request. */
  public EntryValue(RequestId request, int units, long sinceMillis, Party party) {
    this(request.value(), units, sinceMillis, Optional.empty(), 0, party, Optional.empty(), 0);
  }

  /**
   * Identifies a requesting thread of this client, with the thread name and note truncated for
   * storage.
   */
  public static Party requesterIdentity(StoreContext context, String thread, String note) {
    return new Party(
        context.clientName(), context.host(), context.pid(), truncate(thread), truncate(note));
  }

  /** Identifies this client, without a thread name or note. */
  public static Party clientIdentity(StoreContext context) {
    return requesterIdentity(context, "", "");
  }

  /** A copy with fewer units. */
  public EntryValue withUnits(int newUnits) {
    return new EntryValue(
        request, newUnits, sinceMillis, leaseTime, endsMillis, party, minimumHold, offset);
  }

  /** A copy with another offset. */
  public EntryValue withOffset(long newOffset) {
    return new EntryValue(
        request, units, sinceMillis, leaseTime, endsMillis, party, minimumHold, newOffset);
  }

  /** A copy with another minimum hold, or none. */
  public EntryValue withMinimumHold(Optional<StoredMinimumHold> newMinimumHold) {
    return new EntryValue(
        request, units, sinceMillis, leaseTime, endsMillis, party, newMinimumHold, offset);
  }

  /**
   * Returns the value that remains after the holder is gone and only its minimum hold is left. It
   * has a different request ID, so that a retried release does not delete it.
   */
  public EntryValue minimumHoldOnly(long sequence, long untilMillis) {
    return new EntryValue(
        "hold:" + request,
        units,
        sinceMillis,
        Optional.empty(),
        0,
        party,
        Optional.of(new StoredMinimumHold(sequence, 0, untilMillis)),
        offset);
  }

  /** A copy with a lease time that starts now. */
  public EntryValue withLeaseTime(Duration leaseTime, long nowMillis) {
    long millis = roundUpToMillis(leaseTime);
    return new EntryValue(
        request,
        units,
        sinceMillis,
        Optional.of(Duration.ofMillis(millis)),
        nowMillis + millis,
        party,
        minimumHold,
        offset);
  }

  /** Rounds up, and caps at a thousand years. */
  private static long roundUpToMillis(Duration leaseTime) {
    Duration max = Duration.ofDays(365_000);
    return leaseTime.compareTo(max) > 0
        ? max.toMillis()
        : Math.max(1, leaseTime.plusNanos(999_999).toMillis());
  }

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder(160);
    KeyValueCodec.append(text, "v", VERSION);
    if (!request.isEmpty()) {
      KeyValueCodec.append(text, "request", request);
    }
    KeyValueCodec.append(text, "units", units == Request.ALL ? ALL : Integer.toString(units));
    KeyValueCodec.append(text, "since", Long.toString(sinceMillis));
    leaseTime.ifPresent(time -> {
      KeyValueCodec.append(text, "lease", Long.toString(time.toMillis()));
      KeyValueCodec.append(text, "ends", Long.toString(endsMillis));
    });
    minimumHold.ifPresent(storedMinimumHold -> {
      KeyValueCodec.append(text, "hold", Long.toString(storedMinimumHold.sequence()));
      KeyValueCodec.append(text, "owner", Long.toString(storedMinimumHold.owner()));
      KeyValueCodec.append(text, "until", Long.toString(storedMinimumHold.endsMillis()));
    });
    if (offset != 0) {
      KeyValueCodec.append(text, "offset", Long.toString(offset));
    }
    KeyValueCodec.append(text, "client", party.client());
    KeyValueCodec.append(text, "host", party.host());
    KeyValueCodec.append(text, "pid", Long.toString(party.pid()));
    KeyValueCodec.append(text, "thread", party.thread());
    KeyValueCodec.append(text, "note", party.note());
    return text.toString();
  }

  /** Parses a value, ignoring malformed fields. */
  public static EntryValue parse(String text) {
    Map<String, String> fields = isHoldfastFormat(text) ? KeyValueCodec.parse(text) : Map.of();
    long units = KeyValueCodec.numberOrZero(fields, "units");
    long lease = KeyValueCodec.numberOrZero(fields, "lease");
    return new EntryValue(
        fields.getOrDefault("request", ""),
        units > 0 && units < Request.ALL ? (int) units : Request.ALL,
        KeyValueCodec.numberOrZero(fields, "since"),
        lease > 0 ? Optional.of(Duration.ofMillis(lease)) : Optional.empty(),
        KeyValueCodec.numberOrZero(fields, "ends"),
        new Party(
            fields.getOrDefault("client", ""),
            fields.getOrDefault("host", ""),
            KeyValueCodec.numberOrZero(fields, "pid"),
            fields.getOrDefault("thread", ""),
            // A foreign value, such as one written by the leader election of etcd's Go client, is
            // shown as the note.
            fields.getOrDefault("note", isHoldfastFormat(text) ? "" : truncate(text))),
        fields.containsKey("hold")
            ? Optional.of(
                new StoredMinimumHold(
                    KeyValueCodec.numberOrZero(fields, "hold"),
                    KeyValueCodec.numberOrZero(fields, "owner"),
                    KeyValueCodec.numberOrZero(fields, "until")))
            : Optional.empty(),
        KeyValueCodec.numberOrZero(fields, "offset"));
  }

  /** Whether a value has this format. */
  public static boolean isHoldfastFormat(String text) {
    return text.startsWith("v=" + VERSION + " ");
  }

  /** Truncates a long string without splitting a surrogate pair. */
  public static String truncate(String text) {
    if (text.length() <= TEXT_LENGTH_MAX) {
      return text;
    }
    int end =
        Character.isHighSurrogate(text.charAt(TEXT_LENGTH_MAX - 1))
            ? TEXT_LENGTH_MAX - 1
            : TEXT_LENGTH_MAX;
    return text.substring(0, end);
  }
}
