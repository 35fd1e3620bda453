package dev.holdfast.spi;

/**
 * The only clocks that the engine and stores may read.
 *
 * <p>Thread-safe. Deadlines use the monotonic clock and are compared by subtraction. The wall clock
 * is for detecting a suspended machine and for display.
 */
public interface TimeSource {

  /**
   * The monotonic clock.
   *
   * @return nanoseconds since an arbitrary moment; may be negative, may wrap around
   */
  long nanos();

  /**
   * The wall clock.
   *
   * @return milliseconds since 1970, UTC; may be stepped in either direction
   */
  long wallMillis();
}
