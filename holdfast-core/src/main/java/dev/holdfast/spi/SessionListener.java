package dev.holdfast.spi;

import java.util.List;
import java.util.Set;

/**
 * Receives a session's events. The engine (the store-independent part of the client) implements it
 * without blocking or running application code.
 *
 * <p>A store calls it from any thread, one event at a time per session and in order of occurrence.
 * Events are not ordered relative to responses unless a method says so: a grant may arrive before
 * the response that queued its request. Events can be lost with a connection; the store's state is
 * authoritative.
 *
 * <p>{@link #onDetached}, {@link #onAttached} and {@link #known} are optional. A store that
 * reconnects transparently, such as etcd, never calls them, and the engine retries failed calls
 * with backoff.
 */
public interface SessionListener {

  /**
   * A queued request was granted. May be delivered twice, or for a finished request, which the
   * engine then releases.
   *
   * @param id the request
   * @param resource the granted resource
   * @param grant the grant
   */
  void onGrant(RequestId id, ResourceId resource, Grant grant);

  /**
   * Another session is waiting for a lock that this session holds, so the engine limits local
   * handoff (passing the lock between its own threads without a store call). May be spurious. Not
   * needed for semaphores, which have no local handoff.
   *
   * @param id the holding request
   */
  void onOthersWait(RequestId id);

  /**
   * Reports the unanswered calls that wait for their own resources, such as locked rows, and delay
   * no other call. They do not count against the engine's limit on calls in flight. Optional.
   *
   * @param count the current number of such calls
   */
  default void onCallsBlocked(int count) {}

  /**
   * Prompts the engine to repeat a queued request. Despite the name, only the response to that call
   * decides whether it is refused, and the store must give the same response if this event is lost.
   *
   * <p>Sent when a semaphore no longer has enough permits, when a grant could not be made durable,
   * or when a waiter should learn when the holder's minimum hold time ends.
   *
   * @param id the request
   */
  void onRefused(RequestId id);

  /**
   * The store has lost requests that the client believes are granted. A renewal typically detects
   * this. May arrive late; finished requests are ignored.
   *
   * @param missing the requests: their leases are lost
   */
  default void onMissing(Set<RequestId> missing) {}

  /**
   * An awaited latch round (one countdown) has ended, and the subscription with it. May be
   * delivered twice or late.
   *
   * @param id the awaiting request
   * @param round the round
   * @param end how it ended
   */
  void onLatchEnded(RequestId id, long round, LatchEnd end);

  /**
   * An operator has revoked a lease of this session. Repeated on every renewal and reattachment
   * until {@link StoreSession#acknowledge} succeeds, even if the request has finished. Of several
   * revocations of one request, only the latest is certain to be delivered.
   *
   * @param revocation the revocation
   */
  void onRevoked(Revocation revocation);

  /**
   * The connection was lost, and events may have been lost with it. The engine suspends calls, so a
   * store that reports this must report {@link #onAttached} or {@link #onGone} after reconnecting.
   */
  void onDetached();

  /**
   * Returns the requests that the client currently holds or waits for. Called after a failover or
   * restart, when a surviving session does not prove that its grants survived. The store then
   * releases any of the client's requests that are not in this list.
   *
   * @return all requests that were sent, except those being released
   */
  List<Known> known();

  /**
   * Returns the requests whose release or cancellation is pending. The engine repeats that call
   * after {@link #onAttached}. A store that removes these requests while it recovers can thus
   * report them as released instead of missing.
   *
   * @return the requests that were sent and are being released; none of them counts as held
   */
  default List<Known> releasing() {
    return List.of();
  }

  /**
   * The store has reconnected and verified the session, which counts as a renewal.
   *
   * @param sentNanos the monotonic time at which the verification was sent. If replicas must
   *     confirm renewals, it is instead the time at which the last confirmed renewal was sent
   * @param processChanged whether a different server process is responding
   * @param missing held requests that the store no longer has; their leases are lost
   */
  void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing);

  /** The session has ended in the store. Nothing is called after this. */
  void onGone();

  /**
   * A request that the client tracks as granted or waiting. The store should have a record of it.
   *
   * @param id the request ID
   * @param resource the requested resource
   * @param held true if the request is granted; false if it is waiting
   * @param units the number of units that the request keeps after a partial release ({@link
   *     StoreSession#shrink}); {@link Request#ALL} if there was none
   */
  record Known(RequestId id, ResourceId resource, boolean held, int units) {

    /**
     * Creates an entry without a unit limit.
     *
     * @param id its id
     * @param resource the requested resource
     * @param held whether it is held
     */
    public Known(RequestId id, ResourceId resource, boolean held) {
      this(id, resource, held, Request.ALL);
    }
  }
}
