package dev.holdfast.spi;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A session that can extend lease times, for a thread that reenters a lock, and for a lock or
 * permit that a transaction keeps. With any other session, the earlier limit stays, and the client
 * logs a warning.
 */
public interface ExtendableSession extends StoreSession {

  /**
   * Moves the end of a holder's lease time later. Never revives a request whose lease has ended.
   *
   * <p>The new end is later than any that the store has confirmed. The call may be in flight
   * together with any other about the request. If it overtakes {@link #settle}, it starts the lease
   * time instead. Once it is confirmed, no delayed call may move the end earlier.
   *
   * @param resource the held lock or semaphore
   * @param id the request
   * @param leaseTime counted from this call or later, at least 1 ms and at most 36,500 days
   * @return whether the new end is stored, as durably as a grant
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
   * Calls {@link #repeatExtension} if the session has it.
   *
   * @param session any session
   * @param resource the held lock
   * @param id the request
   * @param leaseTime the remaining lease time
   * @return the session's result, or {@link HoldAnswer#UNSUPPORTED}
   */
  static CompletionStage<HoldAnswer> repeatIfSupported(
      StoreSession session, ResourceId resource, RequestId id, Duration leaseTime) {
    return session instanceof ExtendableSession extendable
        ? extendable.repeatExtension(resource, id, leaseTime)
        : CompletableFuture.completedFuture(HoldAnswer.UNSUPPORTED);
  }

  /**
   * Calls {@link #extendLeaseTime} if the session has it.
   *
   * @param session any session
   * @param resource the held lock
   * @param id the request
   * @param leaseTime the new lease time
   * @return the session's result, or {@link HoldAnswer#UNSUPPORTED}
   */
  static CompletionStage<HoldAnswer> extendIfSupported(
      StoreSession session, ResourceId resource, RequestId id, Duration leaseTime) {
    return session instanceof ExtendableSession extendable
        ? extendable.extendLeaseTime(resource, id, leaseTime)
        : CompletableFuture.completedFuture(HoldAnswer.UNSUPPORTED);
  }
}
