package dev.holdfast.spi;

import java.util.Optional;

/**
 * The store's side of a lease, for what a store offers beyond the common API. Every {@link
 * dev.holdfast.Lease} of one lock that a client gives out implements it. Thread-safe; nothing
 * blocks.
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
   * A request that holds what the lease is for.
   *
   * @param session the session on which it hangs
   * @param resource what it holds
   * @param id the request
   * @param sequence the sequence of its grant
   */
  record OwnRequest(StoreSession session, ResourceId resource, RequestId id, long sequence) {}
}
