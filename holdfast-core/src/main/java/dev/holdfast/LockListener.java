package dev.holdfast;

import java.time.Duration;

/**
 * Receives a client's lock events, for metrics and logs. All methods do nothing by default.
 *
 * <p>Events are delivered on the client's callback executor, one at a time, in the order observed.
 * The thread may vary, but each call happens-before the next. A listener shared by several clients
 * must be thread-safe. Its exceptions are logged.
 *
 * <p><b>Slow listeners</b> never delay the client or affect locks. Up to 16,384 events are buffered
 * per listener; further ones are dropped, with a warning when that starts and a count afterwards.
 * {@link Lease#onLost} actions are never dropped.
 */
public interface LockListener {

  /**
   * An acquisition attempt ended.
   *
   * @param kind what was requested
   * @param name the name of the lock or semaphore
   * @param outcome how the request ended
   * @param waited how long the caller waited
   */
  default void onAcquire(LockKind kind, String name, AcquireOutcome outcome, Duration waited) {}

  /**
   * A lease was released.
   *
   * @param kind what was held
   * @param name the name of the lock or semaphore
   * @param held how long it was held
   * @param handedOff whether there was no store call, because the lock was handed off to another
   *     thread of this JVM or was cached
   */
  default void onRelease(LockKind kind, String name, Duration held, boolean handedOff) {}

  /**
   * The store has not confirmed an {@linkplain LockClientBuilder#asyncRelease asynchronous release}
   * in time. The client keeps retrying while its session lasts; {@link #onRelease} or {@link
   * #onLost} follows if the store responds.
   *
   * @param kind what was held
   * @param name the name of the lock or semaphore
   * @param failure what a synchronous release would have thrown
   */
  default void onReleaseFailed(LockKind kind, String name, ReleaseUnknownException failure) {}

  /**
   * A lease was lost.
   *
   * @param kind what was held
   * @param name the name of the lock or semaphore
   * @param fencingToken its token; meaningless for permits
   * @param held how long it was held
   * @param reason the cause
   */
  default void onLost(
      LockKind kind, String name, long fencingToken, Duration held, LossReason reason) {}

  /**
   * A lease was written to the store again, with its token, after a crash of the store had lost it.
   * Its holder continues.
   *
   * @param kind what is held
   * @param name the name of the lock or semaphore
   */
  default void onReclaimed(LockKind kind, String name) {}

  /**
   * The store grants no locks, so that holders can reclaim their leases after a start or failover.
   * Called repeatedly during such a pause, and at its end.
   *
   * @param interval the part of the pause that no earlier call has reported
   */
  default void onGrantsPaused(Duration interval) {}

  /**
   * This client has started a member of a group, which {@link LockClient#partitionStatus} now
   * lists.
   *
   * @param name the group's name
   */
  default void onPartitionsStarted(String name) {}

  /**
   * An attempt to renew a session ended.
   *
   * @param success whether the store confirmed it
   * @param took how long it took
   */
  default void onRenewal(boolean success, Duration took) {}

  /**
   * A session was lost, with all its leases.
   *
   * @param reason the cause
   */
  default void onSessionLost(LossReason reason) {}
}
