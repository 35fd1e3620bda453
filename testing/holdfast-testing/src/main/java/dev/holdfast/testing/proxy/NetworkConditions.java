package dev.holdfast.testing.proxy;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The delays, bandwidth limit and blocked directions that a proxy currently simulates. A push is a
 * message that Redis sends without a request. Thread-safe.
 */
final class NetworkConditions {

  /** State of one direction; immutable and replaced as a whole. */
  private record DirectionState(long delayNanos, boolean open) {}

  private static final DirectionState NORMAL = new DirectionState(0, true);

  private final Map<Direction, DirectionState> states = new EnumMap<>(Direction.class);
  private volatile long pushDelayNanos;

  /** Zero for no limit. */
  private volatile long bytesPerSecond;

  NetworkConditions() {
    clear();
  }

  synchronized void clear() {
    for (Direction direction : Direction.values()) {
      states.put(direction, NORMAL);
    }
    pushDelayNanos = 0;
    bytesPerSecond = 0;
  }

  synchronized void delay(Direction direction, Duration delay) {
    states.put(direction, new DirectionState(delay.toNanos(), stateOf(direction).open));
  }

  synchronized void setOpen(Direction direction, boolean open) {
    states.put(direction, new DirectionState(stateOf(direction).delayNanos, open));
  }

  void delayPushes(Duration delay) {
    pushDelayNanos = delay.toNanos();
  }

  void limitBandwidth(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** The time that the link needs to transmit that many bytes; zero without a limit. */
  long transmissionNanos(int bytes) {
    long limit = bytesPerSecond;
    return limit == 0 ? 0 : TimeUnit.SECONDS.toNanos(bytes) / limit;
  }

  synchronized boolean isOpen(Direction direction) {
    return stateOf(direction).open;
  }

  synchronized long delayNanos(Direction direction) {
    return stateOf(direction).delayNanos;
  }

  long pushDelayNanos() {
    return pushDelayNanos;
  }

  private DirectionState stateOf(Direction direction) {
    return states.getOrDefault(direction, NORMAL);
  }
}
