package dev.holdfast.engine.session;

import dev.holdfast.LossReason;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener.Known;
import java.util.Optional;

/**
 * Receives a session's events for one request. The defaults suit a request that holds nothing.
 *
 * <p>Called on a store or timer thread with no mutex held. Must not block or run application code.
 */
public interface SessionMember {

  RequestId id();

  ResourceId resource();

  /** The connection was lost, and notifications may have been too. */
  void onDetached();

  /** Repeated every few seconds until the session reconnects. */
  void onStillDetached();

  /** The session reconnected: failed calls must be retried. */
  void onAttached(Phase phase, boolean processChanged);

  void onSessionLost(LossReason reason);

  /** Repeats the request, in case a notification was lost. */
  void poll();

  default void onLatchEnded(long round, LatchEnd end) {}

  default void onGrant(Grant grant) {}

  default void onContended() {}

  /** May be repeated. Runs {@code acknowledge} once the store no longer has the lease. */
  default void onRevoked(Revocation revocation, Runnable acknowledge) {
    acknowledge.run();
  }

  /** A renewal succeeded. */
  default void onConfirmed() {}

  /** The store has lost a granted request. */
  default void onMissing(DetectedBy source) {}

  /** Whether it holds a lock exclusively. Takes no mutex, so the result may be stale. */
  default boolean holdsExclusively() {
    return false;
  }

  /**
   * The request as the store should have recorded it, for verification; empty if there is nothing
   * to verify.
   */
  default Optional<Known> trackedRequest() {
    return Optional.empty();
  }

  /** How a missing request was detected. */
  enum DetectedBy {
    /**
     * Detected after a reconnect, when calls from the earlier connection can no longer take effect.
     */
    RECONNECT,
    /**
     * Detected by a check on a live connection, where a call in flight may still recreate the
     * request.
     */
    CHECK
  }

  /** The order in which calls are retried after a reconnect. */
  enum Phase {
    RELEASES,
    REQUESTS
  }
}
