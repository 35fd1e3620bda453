package dev.holdfast.jdbc.state;

import dev.holdfast.spi.RequestId;

/**
 * Edits the row with a session's report of long holds and waits. Its one entry ends with the
 * session.
 */
public final class ActivityRules {
  private static final String FIELD = "activity";

  private ActivityRules() {}

  /** Replaces the report, or removes it if it is empty; returns whether the row has changed. */
  public static boolean publish(MutableRow row, String session, String report) {
    Entry entry = Entry.of(new RequestId(FIELD), session).with(FIELD, report);
    if (report.isEmpty() || !row.isAlive(session)) {
      row.remove(entry);
    } else {
      row.put(entry);
    }
    return row.hasChanged();
  }

  public static String reportOf(Entry entry) {
    return entry.fields().get(FIELD);
  }
}
