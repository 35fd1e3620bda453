package dev.holdfast.memory.model;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;

/** Receives the events that a {@link LockSpace} pushes to sessions, in order of occurrence. */
public interface SessionNotifier {

  /** A queued request was granted during another request's command. */
  void grant(String session, RequestId id, ResourceId resource, Grant grant);

  /** Another session is waiting for a lock that this session holds. */
  void contended(String session, RequestId id);

  /**
   * The client must resend a queued request: it exceeds the total permits, or now waits for a
   * holder's minimum hold time to end.
   */
  void retryNeeded(String session, RequestId id);

  /**
   * An awaited latch round (one countdown, from setting the count to zero or deletion) has ended.
   */
  void latchEnded(String session, RequestId id, long round, LatchEnd end);

  /** An operator has revoked a lease of the session. */
  void revoked(String session, Revocation revocation);
}
