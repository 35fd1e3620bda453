package dev.holdfast.jdbc.session;

import dev.holdfast.spi.RequestId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A session's recent countdowns that the engine will not resend, whose ids a large latch can
 * therefore drop. Thread-safe; the fields are guarded by this.
 */
final class ConfirmedCountdowns {

  private static final int REMEMBERED_MAX = 1024;

  /** The number of earlier confirmations, by id. */
  private final Map<RequestId, Long> ordinals = new LinkedHashMap<>();

  private long count;

  synchronized void add(RequestId id) {
    ordinals.put(id, count++);
    if (ordinals.size() > REMEMBERED_MAX) {
      ordinals.remove(ordinals.keySet().iterator().next());
    }
  }

  /**
   * Excludes later confirmations. The engine may have lost the session before it received those,
   * and then resends them in a new session.
   */
  synchronized Predicate<RequestId> confirmedSoFar() {
    long limit = count;
    return id -> ordinalOf(id) < limit;
  }

  private synchronized long ordinalOf(RequestId id) {
    return ordinals.getOrDefault(id, Long.MAX_VALUE);
  }
}
