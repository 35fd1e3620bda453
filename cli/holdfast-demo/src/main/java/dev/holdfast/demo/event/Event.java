package dev.holdfast.demo.event;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * An event in a demo, timed by the wall clock that all its processes share.
 *
 * @param micros microseconds since the epoch
 * @param lane the process or server, which has its own row in the timeline
 * @param type the kind of event
 * @param detail the data that {@link EventType} specifies for this type; may be empty
 */
public record Event(long micros, String lane, EventType type, String detail) {

  /** Creates an event with the current time. */
  public static Event now(String lane, EventType type, String detail) {
    return new Event(nowMicros(), lane, type, detail);
  }

  /** The current time in microseconds since the epoch. */
  public static long nowMicros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }

  /**
   * Formats the event as a worker reports it. The lane is omitted, since it is the sending worker.
   */
  public String line() {
    return micros + " " + type + " " + detail;
  }

  /**
   * Parses the output of {@link #line}.
   *
   * @throws IllegalArgumentException if the line is not an event
   */
  public static Event parse(String lane, String line) {
    String[] fields = line.split(" ", 3);
    if (fields.length < 3) {
      throw new IllegalArgumentException("Not an event: " + line);
    }
    return new Event(Long.parseLong(fields[0]), lane, EventType.valueOf(fields[1]), fields[2]);
  }

  /** Parses one of the space-separated numbers in the detail. */
  public long number(int index) {
    return Long.parseLong(detail.split(" ", -1)[index]);
  }
}
