package dev.holdfast.store.support;

import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The cause of a call's failure while holders reclaim their leases after a crash of the store. */
public final class GrantsPausedException extends Exception {

  private static final long serialVersionUID = 1L;

  private final long retryUntilNanos;
  private final long endNanos;

  /**
   * Takes two times on the monotonic clock.
   *
   * @param retryUntilNanos when an ordinary pause is over
   * @param endNanos the end that the store has last reported; reclaims or a crash can postpone it
   */
  public GrantsPausedException(long retryUntilNanos, long endNanos) {
    super("a grace period is running", null, false, false);
    this.retryUntilNanos = retryUntilNanos;
    this.endNanos = endNanos;
  }

  /** Finds it among a failure's causes. */
  public static Optional<GrantsPausedException> causing(@Nullable Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .filter(GrantsPausedException.class::isInstance)
        .map(GrantsPausedException.class::cast)
        .findFirst();
  }

  public long retryUntilNanos() {
    return retryUntilNanos;
  }

  public long endNanos() {
    return endNanos;
  }
}
