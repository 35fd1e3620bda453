package dev.holdfast.shedlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.spi.DurationText;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * The lock for one run of a job: a lease that is released automatically after {@code
 * lockAtMostFor}. Used by one thread at a time, like all ShedLock locks.
 */
final class JobLock extends AbstractSimpleLock {

  private static final Logger LOGGER = System.getLogger(JobLock.class.getName());

  private final Lease lease;
  // Whether the lock store enforces lockAtLeastFor, the minimum hold time. If not, doUnlock delays
  // the release with a client-side timer.
  private final boolean storeEnforcesMinimumHold;
  private final long startNanos = System.nanoTime();

  private JobLock(LockConfiguration configuration, Lease lease, boolean storeEnforcesMinimumHold) {
    super(configuration);
    this.lease = lease;
    this.storeEnforcesMinimumHold = storeEnforcesMinimumHold;
  }

  /** Starts the {@code lockAtMostFor} timer. Returns empty if the lease has already ended. */
  static Optional<SimpleLock> begin(
      LockConfiguration configuration, Lease lease, boolean storeEnforcesMinimumHold) {
    JobLock lock = new JobLock(configuration, lease, storeEnforcesMinimumHold);
    return lease.closeAfter(configuration.getLockAtMostFor())
        ? Optional.of(lock)
        : Optional.empty();
  }

  /**
   * Returns the remainder of {@code lockAtLeastFor}, which counts from the configuration's
   * creation.
   */
  static Duration remainingMinimumHold(LockConfiguration configuration) {
    Duration left = Duration.between(ClockProvider.now(), configuration.getLockAtLeastUntil());
    return left.isNegative() || configuration.getLockAtLeastFor().isZero() ? Duration.ZERO : left;
  }

  @Override
  protected Optional<SimpleLock> doExtend(LockConfiguration newConfiguration) {
    Duration minimumHold = remainingMinimumHold(newConfiguration);
    // Restart the lockAtMostFor timer first, so that it cannot expire while the new minimum hold
    // time is sent to the store.
    Optional<SimpleLock> extended = begin(newConfiguration, lease, true);
    if (extended.isEmpty()
        || (minimumHold.isZero() && lockConfiguration.getLockAtLeastFor().isZero())) {
      return extended;
    }
    try {
      return lease.holdAtLeast(minimumHold) ? extended : Optional.empty();
    } catch (HoldfastException failure) {
      // The lease is still valid, so only log the failure, and let doUnlock enforce the minimum
      // hold time. Throwing would make KeepAliveLockProvider stop extending the lock.
      LOGGER.log(Level.WARNING, "The new lockAtLeastFor is not stored: {0}", failure.getMessage());
      return begin(newConfiguration, lease, false);
    }
  }

  /** Logs a lost lock instead of throwing, which would mask the job's own exception. */
  @Override
  protected void doUnlock() {
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    Duration remainingMinimumHold = remainingMinimumHold(lockConfiguration);
    if (!storeEnforcesMinimumHold
        && remainingMinimumHold.compareTo(Duration.ZERO) > 0
        && lease.closeAfter(remainingMinimumHold)) {
      return;
    }
    if (elapsed.compareTo(lockConfiguration.getLockAtMostFor()) >= 0) {
      LOGGER.log(
          Level.WARNING,
          "The job ''{0}'' ran for {1}, longer than its lockAtMostFor of {2}: it may have run"
              + " elsewhere meanwhile. Extend the lock, or set a longer time.",
          lockConfiguration.getName(),
          DurationText.of(elapsed),
          DurationText.of(lockConfiguration.getLockAtMostFor()));
    }
    try {
      lease.close();
    } catch (LockLostException | ReleaseUnknownException failure) {
      LOGGER.log(Level.WARNING, failure.getMessage());
    }
  }
}
