package dev.holdfast.shedlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.jspecify.annotations.Nullable;

/**
 * The two locks that one run of a job holds during a migration: Holdfast's lock, and the lock of
 * the old provider that Holdfast replaces (see {@link HoldfastLockProvider#alsoLocking}). Used by
 * one thread at a time.
 *
 * <p>Holdfast's lock is acquired first. If the old lock then turns out to be busy, Holdfast's lock
 * can be released at once, despite its {@code lockAtLeastFor}; the old lock would stay held for
 * that time.
 *
 * <p>This class does not extend {@code AbstractSimpleLock}, which forbids {@code unlock} after a
 * refused extension. Here, one of the two locks may still be held then, and must be unlocked.
 */
final class BothLocks implements SimpleLock {

  private static final Logger LOGGER = System.getLogger(BothLocks.class.getName());

  /**
   * Holdfast's lock is released after this time if the call to the old provider hangs, so that it
   * does not block other instances.
   */
  private static final Duration OLD_PROVIDER_WAIT_MAX = Duration.ofMinutes(1);

  private final String name;
  // Each becomes null when an attempt to extend it fails.
  private @Nullable SimpleLock holdfastLock;
  private @Nullable SimpleLock oldLock;
  private boolean valid = true;

  private BothLocks(String name, SimpleLock holdfastLock, SimpleLock oldLock) {
    this.name = name;
    this.holdfastLock = holdfastLock;
    this.oldLock = oldLock;
  }

  /**
   * Acquires the old provider's lock while Holdfast's lease is held. Releases the lease unless both
   * locks are then held.
   */
  static Optional<SimpleLock> begin(
      LockConfiguration configuration, Lease lease, LockProvider oldProvider) {
    String name = configuration.getName();
    Optional<SimpleLock> both = Optional.empty();
    try {
      Optional<SimpleLock> oldLock =
          lease.closeAfter(OLD_PROVIDER_WAIT_MAX)
              ? oldProvider.lock(configuration)
              : Optional.empty();
      if (oldLock.isPresent()) {
        // Empty if the lease has ended while the old provider waited for its database.
        both =
            JobLock.begin(configuration, lease, /* storeEnforcesMinimumHold= */ true)
                .map(holdfastLock -> new BothLocks(name, holdfastLock, oldLock.get()));
        if (both.isEmpty()) {
          unlockOld(oldLock.get(), name);
        }
      }
      return both;
    } finally {
      if (both.isEmpty()) {
        abandon(lease, configuration);
      }
    }
  }

  /**
   * Releases the lease of a job that did not run. Removes its minimum hold time first, which would
   * otherwise delay the job's next attempt.
   */
  private static void abandon(Lease lease, LockConfiguration configuration) {
    try (lease) {
      if (!configuration.getLockAtLeastFor().isZero()) {
        boolean _ = lease.holdAtLeast(Duration.ZERO);
      }
    } catch (HoldfastException | LockLostException failure) {
      LOGGER.log(
          Level.WARNING,
          "The job ''{0}'' did not run, and its lock may remain for lockAtLeastFor: {1}",
          configuration.getName(),
          failure.getMessage());
    }
  }

  /** Extends the old lock first, so that nothing changes if its provider cannot extend locks. */
  @Override
  public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
    requireValid();
    if (oldLock == null || holdfastLock == null) {
      return Optional.empty();
    }
    oldLock = oldLock.extend(lockAtMostFor, lockAtLeastFor).orElse(null);
    holdfastLock = holdfastLock.extend(lockAtMostFor, lockAtLeastFor).orElse(null);
    if (oldLock == null || holdfastLock == null) {
      oldLock =
          oldLock == null
              ? null
              : SurvivingLock.keepAlive(name, oldLock, lockAtMostFor, lockAtLeastFor);
      holdfastLock =
          holdfastLock == null
              ? null
              : SurvivingLock.keepAlive(name, holdfastLock, lockAtMostFor, lockAtLeastFor);
      return Optional.empty();
    }
    valid = false;
    return Optional.of(new BothLocks(name, holdfastLock, oldLock));
  }

  @Override
  public void unlock() {
    requireValid();
    valid = false;
    try {
      if (oldLock != null) {
        unlockOld(oldLock, name);
      }
    } finally {
      if (holdfastLock != null) {
        holdfastLock.unlock();
      }
    }
  }

  /** Logs a failure instead of throwing, which would mask the job's own exception. */
  private static void unlockOld(SimpleLock lock, String name) {
    // Clear the interrupt flag during the unlock, because connection pools and Redis clients can
    // fail calls from an interrupted thread.
    boolean interrupted = Thread.interrupted();
    try {
      lock.unlock();
    } catch (RuntimeException failure) {
      LOGGER.log(
          Level.WARNING,
          "The old provider's lock '" + name + "' may remain until its lockAtMostFor has passed",
          failure);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void requireValid() {
    if (!valid) {
      throw new IllegalStateException("The lock '" + name + "' was already unlocked or extended");
    }
  }
}
