package dev.holdfast.testing.history;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The text format of an event: space-separated, escaped fields, terminated by a period. A line
 * without the terminator was truncated when its process was killed.
 */
final class HistoryLine {

  private static final int FIELD_COUNT = 8;

  private HistoryLine() {}

  static String format(HistoryEvent event) {
    return "%d %s %s %s %d %d %s .\n"
        .formatted(
            event.nanos(),
            event.kind(),
            escape(event.thread()),
            escape(event.lock()),
            event.request(),
            event.token(),
            escape(event.detail()));
  }

  /** Parses a line; empty if it is malformed. */
  static Optional<HistoryEvent> parse(String source, String line) {
    String[] fields = line.split(" ", -1);
    if (fields.length != FIELD_COUNT || !fields[FIELD_COUNT - 1].equals(".")) {
      return Optional.empty();
    }
    try {
      HistoryEvent event =
          new HistoryEvent(
              source,
              Long.parseLong(fields[0]),
              HistoryEvent.Kind.valueOf(fields[1]),
              unescape(fields[2]),
              unescape(fields[3]),
              Long.parseLong(fields[4]),
              Long.parseLong(fields[5]),
              unescape(fields[6]));
      requireKnownDetail(event);
      return Optional.of(event);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static void requireKnownDetail(HistoryEvent event) {
    switch (event.kind()) {
      case REQUEST -> RequestSpec.parse(event.detail());
      case WORKED -> Long.parseLong(event.detail());
      case OUTCOME -> HistoryEvent.Outcome.valueOf(event.detail());
      case LEAVE -> HistoryEvent.ReleaseStatus.valueOf(event.detail());
      default -> {}
    }
  }

  /**
   * An empty string is written as a hyphen to keep the field count fixed, so real hyphens are
   * escaped too.
   */
  private static String escape(String text) {
    return text.isEmpty()
        ? "-"
        : URLEncoder.encode(text, StandardCharsets.UTF_8).replace("-", "%2D");
  }

  private static String unescape(String field) {
    return field.equals("-") ? "" : URLDecoder.decode(field, StandardCharsets.UTF_8);
  }
}
