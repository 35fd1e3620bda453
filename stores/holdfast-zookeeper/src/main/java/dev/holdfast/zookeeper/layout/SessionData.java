package dev.holdfast.zookeeper.layout;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.KeyValueCodec;
import dev.holdfast.store.ordered.SequenceFloor;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The data of the ephemeral node that represents a session: a header line, then one line per
 * unacknowledged revocation, with the fields of a {@link Notice} separated by spaces.
 *
 * @param header the client's identity and its session timeout, as {@code key=value} pairs
 * @param notices the revocations
 */
public record SessionData(String header, List<Notice> notices) {
  /**
   * A revocation notice.
   *
   * @param id the request to revoke
   * @param version the version of the session node at which the notice was added. A repeated
   *     revocation has a higher version, so it is delivered again
   * @param text the encoded revocation
   */
  public record Notice(RequestId id, int version, String text) {}

  /** The data of a new session. */
  public static SessionData of(StoreContext context, Duration timeout) {
    EntryValue client =
        new EntryValue(context.time().wallMillis(), EntryValue.clientIdentity(context));
    return new SessionData(
        client.format() + " ttl=" + timeout.toMillis() + SequenceFloor.SESSION_MARKER, List.of());
  }

  /** Parses node data, skipping malformed lines. */
  public static SessionData parse(String text) {
    List<Notice> notices =
        text.lines()
            .skip(1)
            .map(line -> line.split(" ", 3))
            .filter(fields -> fields.length == 3 && fields[1].matches("\\d{1,9}"))
            .map(fields ->
                new Notice(new RequestId(fields[0]), Integer.parseInt(fields[1]), fields[2]))
            .toList();
    return new SessionData(text.lines().findFirst().orElse(""), notices);
  }

  /** The session timeout that the server granted. */
  public Duration timeout() {
    return Duration.ofMillis(KeyValueCodec.numberOrZero(KeyValueCodec.parse(header), "ttl"));
  }

  /** Removes a request's notice. */
  public SessionData without(RequestId id) {
    return new SessionData(
        header, notices.stream().filter(notice -> !notice.id().equals(id)).toList());
  }

  /** Adds or replaces a request's notice. */
  public SessionData with(Notice notice) {
    return new SessionData(
        header, Stream.concat(without(notice.id()).notices.stream(), Stream.of(notice)).toList());
  }

  /** The text to store. */
  public String format() {
    return notices.stream()
        .map(notice -> "\n" + notice.id() + " " + notice.version() + " " + notice.text())
        .collect(Collectors.joining("", header, ""));
  }
}
