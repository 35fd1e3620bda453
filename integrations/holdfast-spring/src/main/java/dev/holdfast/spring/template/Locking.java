package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.declaration.LockOptions;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Serves the calls and locks of {@code HoldfastTemplate}, on the caller's thread. Thread-safe. */
public interface Locking {
  /** What {@link #remainTimeToLive} returns for a free lock. */
  long FREE = -2;

  /** What it returns for a lock whose expiry is not known. */
  long NO_EXPIRY = -1;

  /** Lets the call proceed under its lock, unless that stays busy. */
  @Nullable Object run(TemplateCall call, LockOptions options) throws Throwable;

  /**
   * Adds a hold of the thread. Returns false if the lock stays busy.
   *
   * @param wait empty for no limit; the method then throws instead of returning false
   * @param leaseTime empty for a lease that is renewed
   */
  boolean acquire(TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException;

  void unlock(TemplateLock lock);

  boolean isHeldByCurrentThread(TemplateLock lock);

  boolean isLocked(TemplateLock lock);

  long holdCount(TemplateLock lock);

  long remainTimeToLive(TemplateLock lock);

  boolean forceUnlock(TemplateLock lock);

  Optional<Lease> currentLease(TemplateLock lock);

  /** Says how to run a group's worker later, or throws if it cannot be fenced. */
  TemplatePartitions.Plan plan(TemplatePartitions group, PartitionWorker worker);
}
