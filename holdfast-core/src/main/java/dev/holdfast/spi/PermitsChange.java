package dev.holdfast.spi;

import java.time.Duration;

/**
 * A change to a semaphore's total permits, which persist until deleted.
 *
 * <p>To deduplicate retries, the store keeps the ids and times of the last {@link #REMEMBERED}
 * changes. If an {@link Action#ADD} is retried and that history no longer reaches back to its first
 * attempt, the result is {@link PermitsAnswer.Outcome#UNKNOWN} and nothing changes. A deletion is
 * applied every time and clears the history.
 *
 * @param id the unique id of the change
 * @param semaphore the semaphore
 * @param action the kind of change
 * @param permits the operand; 0 for {@link Action#DELETE}
 * @param age the time since the first attempt that may have been applied; zero on the first attempt
 */
public record PermitsChange(
    RequestId id, ResourceId semaphore, Action action, int permits, Duration age) {

  /** The number of changes per semaphore that a store retains for deduplication. */
  public static final int REMEMBERED = 100;

  /** The kind of change. */
  public enum Action {
    /** Sets the total, 0 or more, unless it is already set. */
    SET,
    /** Adds to the total; the operand may be negative. */
    ADD,
    /** Deletes the total. Holders keep their permits, and waiters are refused. */
    DELETE
  }

  /**
   * Validates the arguments.
   *
   * @param id the unique id of the change
   * @param semaphore the semaphore
   * @param action the kind of change
   * @param permits the operand
   * @param age the time since the first attempt
   * @throws IllegalArgumentException if the resource has another kind, permits is negative where it
   *     must not be, or age is negative
   */
  public PermitsChange {
    if (semaphore.kind() != ResourceKind.SEMAPHORE) {
      throw new IllegalArgumentException("Not a semaphore: " + semaphore);
    }
    if (permits < 0 && action != Action.ADD) {
      throw new IllegalArgumentException("Invalid number of permits: " + permits);
    }
    if (age.isNegative()) {
      throw new IllegalArgumentException("Negative age: " + DurationText.of(age));
    }
  }

  /**
   * Creates the first attempt of a change.
   *
   * @param id the unique id of the change
   * @param semaphore the semaphore
   * @param action the kind of change
   * @param permits the operand
   */
  public PermitsChange(RequestId id, ResourceId semaphore, Action action, int permits) {
    this(id, semaphore, action, permits, Duration.ZERO);
  }

  /**
   * Returns this change as a retry.
   *
   * @param retryAge the time since the first attempt that may have been applied
   * @return the change with its age
   */
  public PermitsChange again(Duration retryAge) {
    return new PermitsChange(id, semaphore, action, permits, retryAge);
  }
}
