package dev.holdfast.jdbc.state;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.RequestId;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * One session's holder, waiter, latch subscription or revocation. It is stored as one line of text
 * in the {@code state} column of the resource's row. Times are microseconds of the server's clock.
 *
 * @param fields the stored line, from which the other components are parsed
 * @param units permits, or shares of a lock
 * @param sequence the grant's sequence number; 0 while waiting
 * @param deadline the end of the lease time; 0 if there is none
 * @param holdUntil the end of the minimum hold; 0 if there is none
 * @param released whether the lease has ended, so that only the minimum hold remains
 */
public record Entry(
    Fields fields,
    RequestId id,
    String session,
    int units,
    long sequence,
    long deadline,
    long holdUntil,
    boolean released) {

  private static final int THREAD_NAME_MAX = 1000;

  static Entry parse(Fields fields) {
    return new Entry(
        fields,
        new RequestId(fields.get("id")),
        fields.get("session"),
        Math.toIntExact(fields.number("units")),
        fields.number("seq"),
        fields.number("deadline"),
        fields.number("hold"),
        fields.has("released"));
  }

  static Entry of(RequestId id, String session) {
    return parse(Fields.NONE.with("id", id.value()).with("session", session));
  }

  static Entry of(RequestId id, String session, int units, Party requester, long now) {
    String thread = requester.thread();
    return parse(
        of(id, session)
            .fields
            .with("units", units)
            .with("since", now)
            .with("client", requester.client())
            .with("host", requester.host())
            .with("pid", requester.pid())
            .with("thread", thread.substring(0, Math.min(thread.length(), THREAD_NAME_MAX)))
            .with("note", requester.note()));
  }

  public boolean granted() {
    return sequence != 0;
  }

  public boolean isPastDeadline(long now) {
    return deadline != 0 && deadline <= now;
  }

  /** Returns this entry with its lease ended. */
  public Entry asReleased() {
    return with("released", 1);
  }

  /** Returns the stored line, with the line breaks before and after it. */
  public byte[] delimitedLine() {
    return ("\n" + fields.text() + "\n").getBytes(StandardCharsets.UTF_8);
  }

  Entry with(String name, long value) {
    return parse(fields.with(name, value));
  }

  Entry with(String name, String value) {
    return parse(fields.with(name, value));
  }

  /** When the request was granted or, while it waits, queued. */
  Instant since() {
    return Instant.EPOCH.plus(fields.number("since"), ChronoUnit.MICROS);
  }

  Party requester() {
    return new Party(
        fields.get("client"),
        fields.get("host"),
        fields.number("pid"),
        fields.get("thread"),
        fields.get("note"));
  }
}
