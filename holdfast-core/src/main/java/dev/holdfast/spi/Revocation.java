package dev.holdfast.spi;

import dev.holdfast.LockView.Party;
import java.util.OptionalLong;

/**
 * An operator's revocation of a lease. One grant from the store can back several successive leases,
 * because a client may hand the lock off between its threads.
 *
 * @param id the holding request
 * @param resource the held resource
 * @param token the fencing token of the revoked lease; empty for the grant's current lease
 * @param force whether the resource is released without waiting for the holder
 * @param by the identity of the client that revoked it, for display
 */
public record Revocation(
    RequestId id, ResourceId resource, OptionalLong token, boolean force, Party by) {

  /**
   * Whether this revocation applies to the lease with the given token.
   *
   * @param leaseToken the fencing token of a lease of the revoked request
   * @return true if the token matches or none was specified
   */
  public boolean means(long leaseToken) {
    return token.isEmpty() || token.getAsLong() == leaseToken;
  }
}
