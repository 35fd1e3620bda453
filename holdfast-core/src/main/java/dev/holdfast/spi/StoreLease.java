package dev.holdfast.spi;

import java.util.Optional;

/**
 * Exposes the request behind a lease, for store-specific extensions. Every single-lock {@link
 * dev.holdfast.Lease} implements it. Thread-safe and non-blocking.
 */
public interface StoreLease {

  /**
   * Returns the store request behind this lease. Also stops the client from handing that request
   * off to another of its threads, so that no two exclusive leases expose the same request.
   * Concurrent read leases of one client may share a request.
   *
   * @return the request; empty if the lease was released or lost
   */
  Optional<OwnRequest> ownRequest();

  /**
   * The granted request behind a lease.
   *
   * @param session the session that owns it
   * @param resource the held resource
   * @param id the request
   * @param sequence the {@link Grant#sequence sequence number} of its grant
   */
  record OwnRequest(StoreSession session, ResourceId resource, RequestId id, long sequence) {}
}
