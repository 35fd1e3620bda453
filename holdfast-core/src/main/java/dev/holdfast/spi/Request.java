package dev.holdfast.spi;

import java.time.Duration;
import java.util.Optional;

/**
 * A request for units of a resource, which the store grants, queues in arrival order or refuses.
 * Units measure capacity: a semaphore has one per permit, and a lock has {@link #ALL}, of which a
 * reader requests one.
 *
 * @param id the unique request id
 * @param resource the requested resource
 * @param units for a lock, {@link #ALL} for exclusive access or fewer for shared access; for a
 *     semaphore, a number of permits or {@link #WHAT_IS_FREE}
 * @param mayWait whether it may be queued; if not, a refusal leaves nothing in the store
 * @param fair whether to use strict FIFO order, in which a disconnected waiter is not skipped
 * @param leaseTime the lease time for an immediate grant, at least 1 ms; for a request that was
 *     queued, {@link StoreSession#settle} sets the lease time after the grant
 * @param thread the name of the requesting thread, for display
 * @param note a note for display; may be empty
 */
public record Request(
    RequestId id,
    ResourceId resource,
    int units,
    boolean mayWait,
    boolean fair,
    Optional<Duration> leaseTime,
    String thread,
    String note) {

  /** All units of a lock, and so the capacity of every lock. */
  public static final int ALL = Integer.MAX_VALUE;

  /** Requests all available permits of a semaphore, at least one. Such a request never waits. */
  public static final int WHAT_IS_FREE = 0;

  /**
   * Validates the number of units.
   *
   * @param id the unique request id
   * @param resource the requested resource
   * @param units how many units
   * @param mayWait whether it may be queued
   * @param fair whether to use strict FIFO order
   * @param leaseTime the lease time for an immediate grant
   * @param thread the name of the requesting thread
   * @param note a note for display
   * @throws IllegalArgumentException if units is negative, or is {@link #WHAT_IS_FREE} of a lock
   */
  public Request {
    if (units < (resource.kind() == ResourceKind.LOCK ? 1 : WHAT_IS_FREE)) {
      throw new IllegalArgumentException("Invalid number of units: " + units + " of " + resource);
    }
  }

  /**
   * Creates a request for all units.
   *
   * @param id the unique request id
   * @param resource the requested resource
   * @param mayWait whether it may be queued
   * @param fair whether to use strict FIFO order
   * @param leaseTime the lease time for an immediate grant
   * @param thread the name of the requesting thread
   * @param note a note for display
   */
  public Request(
      RequestId id,
      ResourceId resource,
      boolean mayWait,
      boolean fair,
      Optional<Duration> leaseTime,
      String thread,
      String note) {
    this(id, resource, ALL, mayWait, fair, leaseTime, thread, note);
  }

  /**
   * Returns this request as a retry. Only the first attempt carries the lease time.
   *
   * @return a request without lease time
   */
  public Request withoutLeaseTime() {
    return leaseTime.isEmpty()
        ? this
        : new Request(id, resource, units, mayWait, fair, Optional.empty(), thread, note);
  }
}
