package dev.holdfast.verification.compat;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A server that starts with the content of a {@link Sample}. Whatever the date, the sample's
 * sessions are live until {@link #endSessions}.
 */
interface SampleServer extends AutoCloseable {

  /** Longer than the sessions and lease times of a sample, and shorter than its minimum hold. */
  Duration DOWNTIME = Duration.ofHours(2);

  /** The hosts and ports, or the JDBC URL. */
  String address();

  List<List<String>> dump() throws Exception;

  /** Ends what would expire in {@link #DOWNTIME}. No client may be connected. */
  void endSessions();

  @Override
  void close();

  /** Adds to the fields of a stored text that are times. Sequences and tokens stay. */
  static String shiftTimes(String text, long shift) {
    return Pattern.compile("\\b(since|until|ends|deadline|hold|expires)=(\\d{13,16})\\b")
        .matcher(text)
        .replaceAll(field -> field.group(1) + "=" + (Long.parseLong(field.group(2)) + shift));
  }
}
