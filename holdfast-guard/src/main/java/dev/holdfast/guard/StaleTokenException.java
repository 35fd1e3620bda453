package dev.holdfast.guard;

import dev.holdfast.HoldfastException;
import dev.holdfast.store.support.LeaseTimes;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A guard (the fencing-token check in front of a database, Redis key or file) rejected a write
 * because it has accepted a higher token from a later lease.
 *
 * <p>The rejected write has not happened, but earlier ones in its transaction remain until you roll
 * back. The lease is lost, even if its client has not noticed: stop the work, and do not retry with
 * the same token. If new leases are rejected too, see {@link #advice}.
 */
public final class StaleTokenException extends HoldfastException {

  private static final long serialVersionUID = 1L;

  private static final String HINT =
      "If new leases are rejected too, the lock store's tokens are behind: see 'holdfast tokens"
          + " raise --help'.";

  private final long token;
  private final long acceptedToken;
  private final @Nullable String advice;

  /**
   * Creates the exception for a token whose lease is unknown.
   *
   * @param resource the name of the guarded resource
   * @param guard the place where the resource's highest token is stored, for the message
   * @param token the rejected token
   * @param acceptedToken the higher token that was accepted before
   */
  public StaleTokenException(String resource, String guard, long token, long acceptedToken) {
    this(resource, guard, token, acceptedToken, HINT);
  }

  /**
   * Creates the exception with specific advice.
   *
   * @param resource the name of the guarded resource
   * @param guard the place where the resource's highest token is stored, for the message
   * @param token the rejected token
   * @param acceptedToken the higher token that was accepted before
   * @param advice the end of the message; null for none
   */
  public StaleTokenException(
      String resource, String guard, long token, long acceptedToken, @Nullable String advice) {
    this(resource, guard, token, acceptedToken, advice, "");
  }

  private StaleTokenException(
      String resource,
      String guard,
      long token,
      long acceptedToken,
      @Nullable String advice,
      String cause) {
    super(
        ("Stale token %d for '%s': %s has accepted %d from a later lease%s. Roll back any open"
                + " transaction, and stop this work.%s")
            .formatted(
                token, resource, guard, acceptedToken, cause, advice == null ? "" : " " + advice),
        resource,
        guard,
        null);
    this.token = token;
    this.acceptedToken = acceptedToken;
    this.advice = advice;
  }

  /**
   * Creates the exception for a lease that its lease time has ended.
   *
   * @param resource the name of the guarded resource
   * @param guard the place where the resource's highest token is stored, for the message
   * @param token the rejected token
   * @param acceptedToken the higher token that was accepted before
   * @param leaseTime the time that has run out
   * @return the exception, which has no {@link #advice}
   */
  public static StaleTokenException afterLeaseTime(
      String resource, String guard, long token, long acceptedToken, Duration leaseTime) {
    String cause = ", after this one's " + LeaseTimes.clause(leaseTime);
    return new StaleTokenException(resource, guard, token, acceptedToken, null, cause);
  }

  /**
   * The advice for operators at the end of the message. If the store has confirmed the lease and
   * its tokens are behind the guard's, it ends with the command that raises them.
   *
   * @return the advice; empty if the guard was given a lease that the store did not confirm
   */
  public Optional<String> advice() {
    return Optional.ofNullable(advice);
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
