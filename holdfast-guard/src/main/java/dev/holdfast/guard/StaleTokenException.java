package dev.holdfast.guard;

import dev.holdfast.HoldfastException;

/**
 * A guard (the fencing-token check in front of a database, Redis key or file) rejected a write
 * because it has accepted a higher token from a later lease.
 *
 * <p>The call wrote nothing. The lease is lost, even if its client has not noticed: stop the work,
 * and do not retry with the same token.
 */
public final class StaleTokenException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  private final long token;
  private final long acceptedToken;

  /**
   * Creates the exception.
   *
   * @param resource the name of the guarded resource
   * @param guard the place where the resource's highest token is stored, for the message
   * @param token the rejected token
   * @param acceptedToken the higher token that was accepted before
   */
  public StaleTokenException(String resource, String guard, long token, long acceptedToken) {
    super(
        ("Stale token %d for '%s': %s has accepted %d from a later lease. Nothing was"
                + " written; stop this work.")
            .formatted(token, resource, guard, acceptedToken),
        resource,
        guard,
        null);
    this.token = token;
    this.acceptedToken = acceptedToken;
  }

  /**
   * The rejected token.
   *
   * @return the token that the caller gave
   */
  public long token() {
    return token;
  }

  /**
   * The higher token that caused the rejection.
   *
   * @return the highest token that the guard had accepted
   */
  public long acceptedToken() {
    return acceptedToken;
  }
}
