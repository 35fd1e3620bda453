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
   * A queued request must be repeated: it exceeds the total permits, or a minimum hold now blocks
   * it.
   */
  void retryNeeded(String session, RequestId id);

  /** An awaited latch round has ended. */
  void latchEnded(String session, RequestId id, long round, LatchEnd end);

  /** An operator has revoked a lease of the session. */
  void revoked(String session, Revocation revocation);
}
