package dev.holdfast.engine.queue;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a caller asks for.
 *
 * @param units how many units: {@link Request#ALL} of a lock to have it alone
 * @param mayWait whether it waits at all
 * @param unlimited whether it waits without limit
 * @param deadlineNanos when it stops to wait, on the monotonic clock
 * @param fair whether strict order is asked for
 * @param leaseTime the bound of the lease; empty for one that the session keeps
 * @param owner the thread that shall own the lock; null for a handle
 * @param caller the acquiring thread; a handle may have been passed on since
 * @param thread the asking thread's name, for people
 * @param note a text for people
 * @param atLeast the minimum hold time; zero for none
 * @param part its part in a call for several requests; null to be asked for alone
 */
public record AcquireSpec(
    int units,
    boolean mayWait,
    boolean unlimited,
    long deadlineNanos,
    boolean fair,
    Optional<Duration> leaseTime,
    @Nullable Thread owner,
    Thread caller,
    String thread,
    String note,
    Duration atLeast,
    BatchRequest.@Nullable Part part) {

  /** Asks alone. */
  public AcquireSpec(
      int units,
      boolean mayWait,
      boolean unlimited,
      long deadlineNanos,
      boolean fair,
      Optional<Duration> leaseTime,
      @Nullable Thread owner,
      Thread caller,
      String thread,
      String note) {
    this(
        units,
        mayWait,
        unlimited,
        deadlineNanos,
        fair,
        leaseTime,
        owner,
        caller,
        thread,
        note,
        Duration.ZERO,
        null);
  }

  /** The same, waited for until another moment. */
  public AcquireSpec until(long otherDeadlineNanos) {
    return new AcquireSpec(
        units,
        mayWait,
        false,
        otherDeadlineNanos,
        fair,
        leaseTime,
        owner,
        caller,
        thread,
        note,
        atLeast,
        null);
  }

  /** The same, at once or not at all, together with others. */
  public AcquireSpec batch(BatchRequest.Part itsPart) {
    return new AcquireSpec(
        units,
        false,
        false,
        deadlineNanos,
        fair,
        leaseTime,
        owner,
        caller,
        thread,
        note,
        atLeast,
        itsPart);
  }

  /** The same with another text for people. */
  public AcquireSpec noted(String otherNote) {
    return new AcquireSpec(
        units,
        mayWait,
        unlimited,
        deadlineNanos,
        fair,
        leaseTime,
        owner,
        caller,
        thread,
        otherNote,
        atLeast,
        null);
  }

  /** The request to the store for it. */
  Request toRequest(RequestId id, ResourceId resource) {
    return new Request(id, resource, units, mayWait, fair, leaseTime, thread, note);
  }

  /** The mode in which its owner owns the lock, if it has one. */
  public LockMode mode() {
    return units == Request.ALL ? LockMode.WRITE : LockMode.READ;
  }

  /** Whether a thread asks for a handle, which any thread may close. */
  boolean isHandleOf(Thread asking) {
    return owner == null && caller == asking;
  }
}
