package dev.holdfast.jdbc.session;

import dev.holdfast.spi.RequestId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Remembers which of a session's recent latch countdowns were confirmed to the caller. A latch's
 * row stores countdown ids to detect retries. A confirmed countdown is never retried, so its id can
 * be dropped to keep the row small. Thread-safe; the fields are guarded by this.
 */
final class ConfirmedCountdowns {

  private static final int REMEMBERED_MAX = 1024;

  /** The position of each countdown in the order of confirmation. */
  private final Map<RequestId, Long> ordinals = new LinkedHashMap<>();

  private long count;

  synchronized void add(RequestId id) {
    ordinals.put(id, count++);
    if (ordinals.size() > REMEMBERED_MAX) {
      ordinals.remove(ordinals.keySet().iterator().next());
    }
  }

  /**
   * Matches only the countdowns confirmed before this call. The caller may lose the session before
   * it receives a later confirmation, and would then retry that countdown in a new session.
   */
  synchronized Predicate<RequestId> confirmedSoFar() {
    long limit = count;
    return id -> ordinalOf(id) < limit;
  }

  private synchronized long ordinalOf(RequestId id) {
    return ordinals.getOrDefault(id, Long.MAX_VALUE);
  }
}
