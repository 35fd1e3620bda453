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
 * A lock that the thread has acquired, in either style, or permits.
 *
 * @param tokens the fencing tokens by lock name
 * @param isHeld whether it is still held
 * @param remaining how long it stays valid without another renewal
 * @param release releases it
 * @param lossesTold how often its listener was notified of the loss
 */
record Held(
    Map<String, Long> tokens,
    BooleanSupplier isHeld,
    Supplier<Duration> remaining,
    Runnable release,
    AtomicInteger lossesTold) {

  static Held byThread(DistributedLock lock) {
    return of(lock.currentLease().orElseThrow(), lock::isHeldByCurrentThread, lock::unlock);
  }

  static Held byHandle(Lease lease) {
    return of(lease, lease::isHeld, lease::close);
  }

  private static Held of(Lease lease, BooleanSupplier isHeld, Runnable release) {
    AtomicInteger told = new AtomicInteger();
    lease.onLost(told::incrementAndGet);
    Map<String, Long> tokens =
        lease.members().stream().collect(Collectors.toMap(Lease::name, Lease::fencingToken));
    return new Held(tokens, isHeld, lease::remaining, release, told);
  }

  static Held of(Permits permits) {
    AtomicInteger told = new AtomicInteger();
    permits.onLost(told::incrementAndGet);
    return new Held(Map.of(), permits::isHeld, permits::remaining, permits::close, told);
  }

  long token(String name) {
    return tokens.getOrDefault(name, HistoryLog.UNKNOWN_TOKEN);
  }
}
