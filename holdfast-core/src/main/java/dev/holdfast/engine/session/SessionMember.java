package dev.holdfast.engine.session;

import dev.holdfast.LossReason;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.store.support.ReclaimingListener.HeldGrant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A request (for a lock, semaphore or latch) that is registered with a session and receives its
 * events. The default methods suit a request that is never granted anything, such as a latch wait.
 *
 * <p>Called on a store or timer thread with no mutex held. Must not block or run application code.
 */
public interface SessionMember {

  RequestId id();

  ResourceId resource();

  /** The connection was lost, so notifications may have been missed. */
  void onDisconnected();

  /** Repeated every few seconds until the session reconnects. */
  void onStillDisconnected();

  /** A new connection was refused: see {@link ClientSession#watchForRefusal}. */
  default void onConnectionRefused() {}

  /**
   * The session reconnected, so failed calls must be retried. Called once for each {@link Phase}.
   *
   * @param processChanged whether a different server process responds now, as after a restart or
   *     failover
   */
  void onReconnected(Phase phase, boolean processChanged);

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

  /** A renewal is overdue, or the machine may have been suspended. */
  default void onSuspect() {}

  /** A renewal succeeded. */
  default void onConfirmed() {}

  /** The store has lost a granted request. */
  default void onMissing(DetectedBy source) {}

  /**
   * Whether the request holds a lock exclusively. Acquires no mutex, so the result may be stale.
   */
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

  /** The request's grant while it is valid; otherwise null. */
  default @Nullable HeldGrant heldGrant() {
    return null;
  }

  /** The store had lost the grant in a crash, and has it again. */
  default void onReclaimed() {}

  /** Whether the request was sent, and the store has yet to confirm its release. */
  default boolean isReleasing() {
    return false;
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
