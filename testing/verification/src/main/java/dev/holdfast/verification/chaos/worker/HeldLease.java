package dev.holdfast.verification.chaos.worker;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.Permits;
import dev.holdfast.testing.history.HistoryLog;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A common wrapper for a thread-owned lock, a {@link Lease} or semaphore permits.
 *
 * @param tokens the fencing tokens by lock name
 * @param isHeld whether the lease is still held
 * @param remaining how long the lease stays valid without another renewal
 * @param release releases the lease
 * @param lossNotifications how often the lease's loss listener was called
 */
record HeldLease(
    Map<String, Long> tokens,
    BooleanSupplier isHeld,
    Supplier<Duration> remaining,
    Runnable release,
    AtomicInteger lossNotifications) {

  static HeldLease ownedByThread(DistributedLock lock) {
    return of(lock.currentLease().orElseThrow(), lock::isHeldByCurrentThread, lock::unlock);
  }

  static HeldLease ofHandle(Lease lease) {
    return of(lease, lease::isHeld, lease::close);
  }

  private static HeldLease of(Lease lease, BooleanSupplier isHeld, Runnable release) {
    AtomicInteger notifications = new AtomicInteger();
    lease.onLost(notifications::incrementAndGet);
    Map<String, Long> tokens =
        lease.members().stream().collect(Collectors.toMap(Lease::name, Lease::fencingToken));
    return new HeldLease(tokens, isHeld, lease::remaining, release, notifications);
  }

  static HeldLease of(Permits permits) {
    AtomicInteger notifications = new AtomicInteger();
    permits.onLost(notifications::incrementAndGet);
    return new HeldLease(
        Map.of(), permits::isHeld, permits::remaining, permits::close, notifications);
  }

  long token(String name) {
    return tokens.getOrDefault(name, HistoryLog.UNKNOWN_TOKEN);
  }
}
