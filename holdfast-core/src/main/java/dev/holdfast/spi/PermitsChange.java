package dev.holdfast.spi;

import java.time.Duration;

/**
 * A change of the permits that a semaphore has. They stay until they are deleted, whoever set them.
 *
 * <p>A store knows the last {@link #REMEMBERED} changes of a semaphore again, and when it made
 * them. So an addition that is sent twice is made once: if it is not among them, and so many have
 * come since its first sending, the answer is {@link PermitsAnswer.Outcome#UNKNOWN}, and nothing
 * changes. A deletion is made again each time, and the changes before it are forgotten.
 *
 * @param id the change's own id, like a request's
 * @param semaphore the semaphore
 * @param action what to do
 * @param permits the number to do it with; 0 for {@link Action#DELETE}
 * @param age how long ago the store may have made it; zero when it is sent for the first time
 */
public record PermitsChange(
    RequestId id, ResourceId semaphore, Action action, int permits, Duration age) {

  /** How many changes of a semaphore a store knows again. */
  public static final int REMEMBERED = 100;

  /** What to do. */
  public enum Action {
    /** Set the number, 0 or more, if none is set. */
    SET,
    /** Add to the number, or take away if it is negative. */
    ADD,
    /** Forget the number. Who holds permits keeps them; who waits is refused. */
    DELETE
  }

  /**
   * Refuses what is not a semaphore, not a number of permits, or not yet sent.
   *
   * @param id the change's own id
   * @param semaphore the semaphore
   * @param action what to do
   * @param permits the number to do it with
   * @param age how long ago the store may have made it
   * @throws IllegalArgumentException if the resource has another kind, permits is negative where it
   *     must not be, or age is negative
   */
  public PermitsChange {
    if (semaphore.kind() != ResourceKind.SEMAPHORE) {
      throw new IllegalArgumentException("Not a semaphore: " + semaphore);
    }
    if (permits < 0 && action != Action.ADD) {
      throw new IllegalArgumentException("Not a number of permits: " + permits);
    }
    if (age.isNegative()) {
      throw new IllegalArgumentException("Not an age: " + DurationText.of(age));
    }
  }

  /**
   * A change that is sent for the first time.
   *
   * @param id the change's own id
   * @param semaphore the semaphore
   * @param action what to do
   * @param permits the number to do it with
   */
  public PermitsChange(RequestId id, ResourceId semaphore, Action action, int permits) {
    this(id, semaphore, action, permits, Duration.ZERO);
  }

  /**
   * The same change, sent again.
   *
   * @param since how long ago the store may have made it
   * @return the change with its age
   */
  public PermitsChange again(Duration since) {
    return new PermitsChange(id, semaphore, action, permits, since);
  }
}
