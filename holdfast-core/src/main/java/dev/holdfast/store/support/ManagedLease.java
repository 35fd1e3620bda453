package dev.holdfast.store.support;

import dev.holdfast.Lease;
import java.time.Duration;
import java.util.Optional;

/**
 * What an integration needs to make the lease of a single lock reentrant. The members of a
 * multi-lock's lease implement it too. Only the thread that has acquired the lease may call these.
 */
public interface ManagedLease extends KeepableLease {

  /**
   * Makes a lease time last at least this long from now, as a reentrant {@code lock} does. Sends
   * nothing for a renewed lease. The lease may have ended when this returns.
   */
  void extend(Duration leaseTime);

  /** When the lease was granted, on the client's monotonic clock. */
  long acquiredNanos();

  /** Whether the lease has a lease time, and that has run out. */
  boolean hasLeaseTimeEnded();

  /**
   * Declares that the application has the lease, and so could close it on another thread. The
   * acquiring thread's {@code lock()} then waits for it, instead of throwing.
   */
  void markExposed();

  /** What is left of the lease time, which may exceed the session's TTL; empty if there is none. */
  Optional<Duration> leaseTimeLeft();

  /** A view for the application, which must release the lock with {@code unlock()}. */
  Lease uncloseable();

  /**
   * Starts to release this lock, but no other member of its multi-lock. Does not block, so that
   * many releases can be in flight together. Returns a task that awaits the release, and throws
   * what {@code close} would. Its time limit does not count the wait behind other calls, as long as
   * the store responds to those.
   */
  Runnable startBlockingClose();
}
