package dev.holdfast.spring.template;

import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.held.Holds;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Serves the calls and locks of {@code HoldfastTemplate}, on the caller's thread. Thread-safe. */
public interface Locking {
  /** Lets the call proceed under its lock, unless that stays busy. */
  @Nullable Object run(TemplateCall call) throws Throwable;

  /**
   * Adds a hold of the thread. Returns false if the lock stays busy.
   *
   * @param wait empty for no limit; the method then throws instead of returning false
   * @param leaseTime empty for a lease that is renewed
   */
  boolean acquire(TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime)
      throws InterruptedException;

  Holds holdsOf(TemplateLock lock);

  /** Says how to run a group's worker later, or throws if it cannot be fenced. */
  TemplatePartitions.Plan plan(TemplatePartitions group, PartitionWorker worker);
}
