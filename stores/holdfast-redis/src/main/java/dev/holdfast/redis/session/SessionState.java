package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.SessionIdentity;
import java.util.ArrayList;
import java.util.List;

/**
 * The state of a session. Immutable; only {@link RedisSession} replaces it, by compare-and-set.
 *
 * <pre>
 * OPENING   --opened-------------&gt; ATTACHED
 * OPENING   --disconnected-------&gt; ENDED
 * ATTACHED  --disconnected-------&gt; DETACHED
 * ATTACHING --disconnected-------&gt; DETACHED
 * ATTACHING --renewed, recovered-&gt; ATTACHED
 * ATTACHED  --flushed------------&gt; ATTACHING
 * ATTACHED, DETACHED, ATTACHING --newer connection--&gt; ATTACHING
 * ATTACHED, DETACHED, ATTACHING --gone or closed----&gt; ENDED (final)
 * </pre>
 *
 * @param phase the life-cycle phase
 * @param id the session's id in the store, which a failover recovery changes
 * @param connection the connection that it is attached to, is attaching to, or was last attached to
 * @param serverIdentity the server process and data set that last confirmed the session
 * @param recoveryIds sessions to which unfinished recoveries may have moved its requests
 */
public record SessionState(
    Phase phase,
    String id,
    ShardConnection connection,
    String serverIdentity,
    List<String> recoveryIds) {

  /**
   * Limits {@code recoveryIds}. Older ids can be dropped: by the time this many more recoveries
   * have been attempted, their sessions have expired.
   */
  private static final int RECOVERY_IDS_MAX = 100;

  /** The phases of a session's life cycle. */
  public enum Phase {
    /** The call that opens the session is in flight. */
    OPENING,
    /** Calls are sent. */
    ATTACHED,
    /** There is no connection; calls fail. */
    DETACHED,
    /** The session is being reattached to a new connection; calls fail. */
    ATTACHING,
    /** The session has expired or was closed. */
    ENDED
  }

  /** Returns the session id and connection epoch that script calls carry. */
  public SessionIdentity identity() {
    return connection.sessionIdentity(id);
  }

  /** Returns all session ids that its requests may be stored under. */
  public List<String> allIds() {
    List<String> ids = new ArrayList<>(recoveryIds);
    ids.add(id);
    return List.copyOf(ids);
  }

  /** Returns the id that a recovery is moving the requests to, or else the session's own. */
  String latestId() {
    return recoveryIds.isEmpty() ? id : recoveryIds.get(recoveryIds.size() - 1);
  }

  public SessionState withPhase(Phase next) {
    return new SessionState(next, id, connection, serverIdentity, recoveryIds);
  }

  SessionState attachingTo(ShardConnection next) {
    return new SessionState(Phase.ATTACHING, id, next, serverIdentity, recoveryIds);
  }

  /** For a session that its server has lost, so that it must recover as on another server. */
  public SessionState forgotten() {
    return new SessionState(Phase.ATTACHING, id, connection, /* serverIdentity= */ "", recoveryIds);
  }

  /** Records the session that a recovery is about to move the requests to. */
  public SessionState withRecoveryId(String newId) {
    List<String> all = new ArrayList<>(recoveryIds);
    all.add(newId);
    List<String> last = all.subList(Math.max(0, all.size() - RECOVERY_IDS_MAX), all.size());
    return new SessionState(phase, id, connection, serverIdentity, List.copyOf(last));
  }

  public SessionState attachedAs(String sessionId) {
    return new SessionState(
        Phase.ATTACHED, sessionId, connection, connection.serverIdentity(), List.of());
  }

  /** Whether the session is attached, and to the same connection as in the other state. */
  boolean isAttachedToSameConnection(SessionState other) {
    return phase == Phase.ATTACHED && connection == other.connection;
  }

  public boolean isEnded() {
    return phase == Phase.ENDED;
  }
}
