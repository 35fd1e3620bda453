package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;

import dev.holdfast.DistributedLock;

/** The options that the store records for each request. */
enum LockOption {
  FAIR,
  LEASE_TIME,
  MINIMUM_HOLD,
  NOTE;

  DistributedLock applyTo(DistributedLock lock) {
    return switch (this) {
      case FAIR -> lock.fair();
      case LEASE_TIME -> lock.leaseTime(ofSeconds(20));
      case MINIMUM_HOLD -> lock.atLeast(ofSeconds(5));
      case NOTE -> lock.note("note");
    };
  }
}
