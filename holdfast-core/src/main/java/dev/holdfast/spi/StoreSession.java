package dev.holdfast.spi;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.SessionListener.Known;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A session, which owns all of one client's requests in one shard. Thread-safe and non-blocking.
 * Its caller is the engine, the store-independent part of the client. Requests are for <i>units</i>
 * of a resource: permits of a semaphore, or shares of a lock (all for exclusive access, one for a
 * reader).
 *
 * <p><b>Completion.</b> Every stage completes within the command timeout, unless it is queued
 * behind earlier calls to which the store is still responding. It often completes on a network
 * thread, so dependent actions must not block or run application code. It fails with {@link
 * dev.holdfast.StoreUnavailableException} if the outcome is unknown or nothing was sent, and with
 * {@link dev.holdfast.StoreRefusedException} if the store returned an error and changed nothing.
 *
 * <p><b>Load.</b> The engine bounds the calls in flight, apart from renewals, and polls only one or
 * two of a session's waiting requests per resource. A store bounds the calls that it starts by
 * itself.
 *
 * <p><b>Retries.</b> Every call except {@link #close} must be idempotent, because the engine
 * retries after an unknown outcome. An attempt that is delayed in the network must not undo later
 * calls: for example, it must not recreate a released request. Commands from an earlier connection
 * must have no effect once a newer one is attached.
 *
 * <p><b>Ordering.</b> The engine keeps at most one call per request in flight, apart from {@link
 * #holdAtLeast}. Concurrent calls may execute in any order. However, if a non-waiting request or an
 * inspection overtakes the same client's release, it finds the lock still held. A store whose
 * connection can reorder calls should therefore delay those two until pending releases complete.
 */
public interface StoreSession {

  /**
   * Returns the session id, for display.
   *
   * @return the id, which may change after a failover or restart
   */
  String id();

  /**
   * Returns the TTL that the store granted, from which the engine computes lease validity. It is at
   * least the requested TTL, unless that exceeds the store's maximum.
   *
   * @return the time to live
   */
  Duration ttl();

  /**
   * How often to renew.
   *
   * @return a constant, at most a third of the time to live
   */
  default Duration renewalInterval() {
    return ttl().dividedBy(3);
  }

  /**
   * Returns the time from which the TTL counts after a successful renewal. If the server that
   * expires sessions may learn of a renewal only after the response, the store returns an earlier
   * time, and shortens {@link #renewalInterval} to match.
   *
   * @param sentNanos the monotonic time at which the renewal was sent
   * @return a monotonic time, not later than {@code sentNanos}
   */
  default long renewedFrom(long sentNanos) {
    return sentNanos;
  }

  /**
   * Extends a live session by its full TTL. Fails within a sixth of the TTL if that is shorter than
   * the command timeout. The store then replaces an unresponsive connection, so that a retry can
   * succeed in time.
   *
   * <p>A store may also check that the given requests have not been deleted or overwritten. It
   * reports missing ones through {@link SessionListener#onMissing} before the stage completes.
   *
   * @param held the requests to check: up to 100 exclusive locks that this session holds
   * @return whether the session is alive
   */
  CompletionStage<RenewAnswer> renew(List<Known> held);

  /**
   * Renews the session without checking any request.
   *
   * @return whether the session is alive
   */
  default CompletionStage<RenewAnswer> renew() {
    return renew(List.of());
  }

  /**
   * Returns the exception with which a call would fail now without being sent, for example while
   * disconnected. The engine checks this before a request's first call, so that it need not release
   * a request that never left the client.
   *
   * @param name the resource's name, for the exception
   * @return the failure of such a call; empty if it may be sent, or if that is unknown
   */
  default Optional<HoldfastException> unavailable(String name) {
    return Optional.empty();
  }

  /**
   * Submits a request, or returns its current state if the store already has it.
   *
   * @param request the request
   * @return the result; fails with {@link dev.holdfast.StoreRefusedException} if the grant could
   *     not be made as durable as configured, in which case the store has released it
   */
  CompletionStage<RequestAnswer> request(Request request);

  /**
   * Acquires several locks in one step without waiting, in the given order, and stops at the first
   * that is unavailable. A retry returns existing grants again. Called only if {@link
   * LockStore#takesTogether} is true.
   *
   * @param requests from 1 to 128, for {@link Request#ALL} units of different locks of the
   *     session's shard; none of them may wait
   * @param allOrNone whether to acquire nothing unless all are available
   * @return the results up to and including the request at which it stopped; all are refusals if
   *     nothing was acquired
   */
  default CompletionStage<List<RequestAnswer>> requestTogether(
      List<Request> requests, boolean allOrNone) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("This store does not support batch acquisition"));
  }

  /**
   * Executes a latch operation.
   *
   * @param request the request
   * @return the result
   */
  CompletionStage<LatchAnswer> latch(LatchRequest request);

  /**
   * Releases a granted request, or cancels a queued request or a latch subscription. For a latch,
   * {@link ReleaseAnswer#heldByOther} is always false.
   *
   * @param resource the requested resource
   * @param id the request; no other request is affected
   * @return what the store found
   */
  CompletionStage<ReleaseAnswer> release(ResourceId resource, RequestId id);

  /**
   * Starts the lease time of a request that was granted from the queue. Only the first call has an
   * effect.
   *
   * @param resource the held resource
   * @param id the request
   * @param leaseTime counted from the arrival of the call, at least 1 ms
   * @return whether it holds the resource
   */
  CompletionStage<SettleAnswer> settle(ResourceId resource, RequestId id, Duration leaseTime);

  /**
   * Moves the end of a holder's lease time later, for a thread that reenters a lock, and for a lock
   * or permit that a transaction keeps. Never revives a request whose lease has ended.
   *
   * <p>The new end is later than any that the store has confirmed. The call may be in flight
   * together with any other about the request. If it overtakes {@link #settle}, it starts the lease
   * time instead. Once it is confirmed, no delayed call may move the end earlier.
   *
   * @param resource the held lock or semaphore
   * @param id the request
   * @param leaseTime counted from this call or later, at least 1 ms and at most 36,500 days
   * @return whether the new end is stored, as durably as a grant; never {@link
   *     HoldAnswer#UNSUPPORTED}
   */
  CompletionStage<HoldAnswer> extendLeaseTime(
      ResourceId resource, RequestId id, Duration leaseTime);

  /**
   * Repeats a confirmed extension after a failover, which may have lost it. Unlike {@link
   * #extendLeaseTime}, it need not wait for replicas: they may still be reconnecting, and the next
   * failover causes another repetition. If it fails, the lease is lost.
   *
   * @param resource the held lock
   * @param id the request
   * @param leaseTime the remaining lease time
   * @return whether the current server has the new end
   */
  default CompletionStage<HoldAnswer> repeatExtension(
      ResourceId resource, RequestId id, Duration leaseTime) {
    return extendLeaseTime(resource, id, leaseTime);
  }

  /**
   * Sets the minimum hold time of a request that holds a lock. Until that time has passed, the
   * request's units are not granted to any other request, even after {@link #release} or the end of
   * the session. The minimum never shortens the lease, and the store may end it when the request's
   * lease time ends.
   *
   * <p>Each call replaces the previous minimum. The result of a release is the same as without a
   * minimum. {@link LockStore#inspect} shows the minimum with {@link
   * dev.holdfast.LockView.Holder#withMinimumHold}, and {@link LockStore#revoke} removes it. This
   * call may be in flight together with other calls about the request, except its release.
   *
   * @param resource the lock
   * @param id the request
   * @param minimum counted from the arrival of the call, at most 36,500 days; zero removes it
   * @return whether the minimum is stored, as durably as a grant
   */
  default CompletionStage<HoldAnswer> holdAtLeast(
      ResourceId resource, RequestId id, Duration minimum) {
    return CompletableFuture.completedFuture(HoldAnswer.UNSUPPORTED);
  }

  /**
   * Atomically reduces a request's units and grants the freed ones to waiters: a write lock is
   * downgraded, or some permits are returned. The grant's sequence number and the lease deadline
   * are unchanged. Never increases the units.
   *
   * @param resource the held resource
   * @param id the request
   * @param units how many units to keep, at least 1
   * @return whether it holds the resource
   */
  CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units);

  /**
   * Changes a semaphore's total permits and serves the waiters that now fit. After a reduction,
   * holders keep their permits and nothing is granted until enough are released.
   *
   * @param change the change
   * @return what the store did
   */
  CompletionStage<PermitsAnswer> changePermits(PermitsChange change);

  /**
   * Acknowledges a revocation, which stops its notifications. Called once the request is released
   * or the revoked lease has ended.
   *
   * @param id the revoked request
   * @return completes when the store has recorded it
   */
  CompletionStage<Void> acknowledge(RequestId id);

  /**
   * Replaces this session's report of its client's long holds and waits, for {@link
   * LockStore#readActivity}. Only diagnostics use it, so it need not be durable, and a failure must
   * not affect the session. The engine repeats it about once a minute. Does nothing by default.
   *
   * @param report opaque text of about 16 KB at most; empty to remove the report
   * @return completes when readers see it
   */
  default CompletionStage<Void> publishActivity(String report) {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Ends the session, invalidates its remaining requests and stops its events. Release requests
   * first if their waiters are to be served immediately.
   *
   * @return completes when the store has confirmed
   */
  CompletionStage<Void> close();

  /**
   * Returns whether every grant reports waiters because the session cannot know of them. Activity
   * reports then do not count that as contention. Must not block.
   *
   * @return false by default
   */
  default boolean assumesWaiters() {
    return false;
  }

  /**
   * Ends the session together with locks that it still holds. By default each is released first; a
   * store may instead free them in one step and remove their data later. Requests that are known to
   * have waiters should be released beforehand.
   *
   * @param unreleased granted lock requests with no call in flight; iterated at most once, on any
   *     thread
   * @return completes when the store has confirmed
   */
  default CompletionStage<Void> closeHolding(Iterable<Known> unreleased) {
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (Known held : unreleased) {
      calls.add(release(held.resource(), held.id()).toCompletableFuture());
    }
    calls.add(close().toCompletableFuture());
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
  }
}
