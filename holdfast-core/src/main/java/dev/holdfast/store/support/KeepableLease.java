package dev.holdfast.store.support;

import java.time.Duration;
import java.util.Optional;

/**
 * Lets an integration keep a lock or permits beyond their lease time. No method blocks, or affects
 * a lease that is renewed or has ended.
 */
public interface KeepableLease {

  /**
   * Extends the lease time in the background, whenever it is about to end, until this time from
   * now. Replaces the time of an earlier call, but never shortens the lease. A lease time below 100
   * ms is not extended.
   */
  void keepFor(Duration time);

  /** Prevents every call of {@link #keepFor} from reaching beyond this time from now. */
  void limitKeeping(Duration time);

  /**
   * Declares that the work under the lease is complete, and ends the extensions. If the lease time
   * then runs out, that counts as a release: nothing logs a loss or tells a listener of one, and
   * closing does not throw. Any other loss is still reported. A later {@link #keepFor} or {@link
   * ManagedLease#extend} makes an expiry a loss again.
   */
  default void expectExpiry() {}

  /** The lease time, if that has ended the lease. Empty after a release or any other loss. */
  Optional<Duration> expiredLeaseTime();
}
