package dev.holdfast.engine.queue;

import dev.holdfast.CapacityExceededException;
import dev.holdfast.HoldfastException;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.spi.RequestAnswer;

/** Builds the exceptions for failed waiters. */
final class QueueFailures {

  private QueueFailures() {}

  /** The exception for a semaphore request that can never be granted. */
  static HoldfastException unsatisfiable(
      RequestAnswer answer, String name, int units, String store) {
    if (answer instanceof RequestAnswer.TooLarge tooLarge) {
      return new CapacityExceededException(
          "Requested "
              + units
              + " but the total number of permits is "
              + tooLarge.capacity()
              + ". Request fewer, or add permits.",
          name,
          store,
          null);
    }
    return new PermitsNotSetException(
        "Its permits are not set. Call trySetPermits first.", name, store, null);
  }
}
