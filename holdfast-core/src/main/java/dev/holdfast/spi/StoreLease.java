package dev.holdfast.spi;

import java.time.Duration;
import java.util.Optional;

/**
 * The store's side of a lease, for what a store offers beyond the common API. Every {@link
 * dev.holdfast.Lease} of one lock that a client gives out implements it. Thread-safe.
 */
public interface StoreLease {

  /**
   * Tells by which request the store knows the lease. From then on the lease is not handed on to
   * other threads of this JVM, so that the request is never that of another lease whose holder was
   * told of it, too.
   *
   * @return the request; empty when the lease was given back or lost
   */
  Optional<OwnRequest> ownRequest();

  /**
   * Replaces the lease's {@linkplain dev.holdfast.DistributedLock#atLeast minimum hold time}, and
   * waits for the store. For adapters whose locks can be extended.
   *
   * @param minimum counted from now; zero removes it
   * @return false if the lease has ended
   * @throws dev.holdfast.HoldfastException if the store failed; either minimum may then apply
   * @throws UnsupportedOperationException unless the lease is the handle of a single lock
   */
  default boolean holdAtLeast(Duration minimum) {
    throw new UnsupportedOperationException(
        "The minimum hold time of this lease cannot be changed");
  }

  /**
   * A request that holds what the lease is for.
   *
   * @param session the session on which it hangs
   * @param resource what it holds
   * @param id the request
   * @param sequence the sequence of its grant
   */
  record OwnRequest(StoreSession session, ResourceId resource, RequestId id, long sequence) {}
}
