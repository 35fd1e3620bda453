package dev.holdfast.jdbc.commit;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells the engine how many calls wait for locked rows, so that they leave its window of calls in
 * flight to other names. Confined to the {@link Committer}'s thread.
 */
final class BlockedCalls {

  private final Set<TrackedRow> rows = new HashSet<>();
  private int reported;
  private String lastSession = "";

  /** Notes a row that has a new call or was just attempted. */
  void watch(TrackedRow row) {
    if (row.blocked) {
      rows.add(row);
    }
  }

  /** Repeats the report at a session's first call: events between two sessions are dropped. */
  void onCallOf(@Nullable String session) {
    if (session != null && !session.equals(lastSession)) {
      lastSession = session;
      reported = -1;
    }
  }

  void report(Collection<LocalSession> sessions) {
    rows.removeIf(row -> !row.blocked || row.calls.isEmpty());
    int count = 0;
    for (TrackedRow row : rows) {
      count += row.calls.size() + row.laterCalls.size();
    }
    if (count != reported) {
      reported = count;
      sessions.forEach(session -> session.events().onCallsBlocked(reported));
    }
  }
}
