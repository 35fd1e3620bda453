package dev.holdfast.memory.model;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The live sessions of a {@link LockSpace}. They expire lazily, at the next command. */
final class SessionTable {

  private final Map<String, SessionRecord> sessions = new LinkedHashMap<>();
  private final BiConsumer<Moment, SessionRecord> onEnd;

  /**
   * No session expires before this time, so earlier commands skip the scan. Unused while there are
   * no sessions.
   */
  private long earliestExpiryNanos;

  SessionTable(BiConsumer<Moment, SessionRecord> onEnd) {
    this.onEnd = onEnd;
  }

  void open(Moment now, String id, Duration ttl, ClientInfo clientInfo) {
    expire(now);
    SessionRecord session = new SessionRecord(id, clientInfo, ttl.toNanos());
    if (sessions.putIfAbsent(id, session) != null) {
      throw new IllegalStateException("Session exists: " + id);
    }
    session.extend(now);
    if (sessions.size() == 1 || session.deadlineNanos - earliestExpiryNanos < 0) {
      earliestExpiryNanos = session.deadlineNanos;
    }
  }

  @Nullable SessionRecord findLive(Moment now, String sessionId) {
    expire(now);
    return sessions.get(sessionId);
  }

  void expire(Moment now) {
    if (sessions.isEmpty() || now.until(earliestExpiryNanos) > 0) {
      return;
    }
    List.copyOf(sessions.values()).stream().filter(s -> s.hasEnded(now)).forEach(s -> end(now, s));
    long soonest = Long.MAX_VALUE;
    for (SessionRecord session : sessions.values()) {
      soonest = Math.min(soonest, now.until(session.deadlineNanos));
    }
    earliestExpiryNanos = now.nanos() + soonest;
  }

  void end(Moment now, SessionRecord session) {
    sessions.remove(session.id);
    onEnd.accept(now, session);
  }

  Collection<SessionRecord> all() {
    return sessions.values();
  }

  void setListening(String sessionId, boolean listening) {
    SessionRecord session = sessions.get(sessionId);
    if (session != null) {
      session.listening = listening;
    }
  }
}
