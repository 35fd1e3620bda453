package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.script.Caller;
import java.util.ArrayList;
import java.util.List;

/**
 * Where a session stands. Immutable; changed by compare-and-set in {@link RedisSession} only.
 *
 * <pre>
 *   OPENING --opened--> ATTACHED --link down--> DETACHED --link up--> ATTACHING --.
 *      |                   ^                       ^                    |   ^     | link up
 *      |                   '------- answered -----------------------------'   '-----'
 *      |                                           '---- link down -----'
 *      '--link down, refused--> ENDED
 *   ATTACHED, DETACHED, ATTACHING --gone or closed--> ENDED   (final)
 * </pre>
 *
 * @param phase the phase
 * @param id the session's id in the store; another one after a re-base
 * @param connection the link that it is attached to, being attached to, or was attached to last
 * @param serverIdentity the server process that has last confirmed it
 * @param recoveryIds ids of sessions to which its requests may have been moved since
 */
public record SessionState(
    Phase phase,
    String id,
    ShardConnection connection,
    String serverIdentity,
    List<String> recoveryIds) {

  /** A longer outage than so many tries takes is longer than any session lives. */
  private static final int RECOVERY_IDS_MAX = 100;

  /** What a session is doing. */
  public enum Phase {
    /** The store was asked to open it. */
    OPENING,
    /** Calls are sent. */
    ATTACHED,
    /** There is no link; calls fail. */
    DETACHED,
    /** The store was asked to take it over for a new link; calls fail. */
    ATTACHING,
    /** It is no more. */
    ENDED
  }

  public Caller caller() {
    return connection.caller(id);
  }

  /** All ids that the store may know it by. */
  public List<String> allIds() {
    List<String> ids = new ArrayList<>(recoveryIds);
    ids.add(id);
    return List.copyOf(ids);
  }

  public SessionState withPhase(Phase next) {
    return new SessionState(next, id, connection, serverIdentity, recoveryIds);
  }

  SessionState attachingTo(ShardConnection next) {
    return new SessionState(Phase.ATTACHING, id, next, serverIdentity, recoveryIds);
  }

  /** Its requests are about to be moved to a fresh session. */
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

  /** Whether it is attached to the same link, without a break. */
  boolean isAttachedToSameConnection(SessionState other) {
    return phase == Phase.ATTACHED && connection == other.connection;
  }

  public boolean isEnded() {
    return phase == Phase.ENDED;
  }
}
