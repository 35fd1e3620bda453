package dev.holdfast.spring.intercept;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.held.LockId;
import dev.holdfast.spring.held.LockedCall;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The totals of semaphores that this process has set or verified. Template calls may change a
 * total, unless an annotation relies on it. Thread-safe.
 */
final class KnownTotals {

  private static final int MAX_REMEMBERED = 10_000;

  /** An annotation's number is {@code fixed}: it cannot change while the application runs. */
  private record Total(int permits, boolean fixed) {

    static Total of(LockedCall call) {
      return new Total(call.options().permits(), call.method().isAnnotated());
    }
  }

  /** Least recently used first. Guarded by this. */
  private final SequencedMap<LockId, Total> totals = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * Whether the call's total is already set. Another total is forgotten, because a resize that
   * fails may still have changed it.
   */
  synchronized boolean isSet(LockedCall call) {
    requireNoConflict(call);
    Total known = totals.get(key(call));
    if (known == null || known.permits() != call.options().permits()) {
      totals.remove(key(call));
      return false;
    }
    remember(call);
    return true;
  }

  /** Throws if the call's number is not the known one, and either is that of an annotation. */
  synchronized void requireNoConflict(LockedCall call) {
    Total known = totals.get(key(call));
    Total declared = Total.of(call);
    if (known != null
        && known.permits() != declared.permits()
        && (known.fixed() || declared.fixed())) {
      throw new LockedDeclarationException(
          "%s declares %d permits for '%s', and another method declares %d; use one number"
              .formatted(
                  call.method().methodName(), declared.permits(), call.name(), known.permits()));
    }
  }

  /** The store had the call's total. A resize that has been recorded since then may be newer. */
  synchronized void onVerified(LockedCall call) {
    Total known = totals.get(key(call));
    if (known == null || known.permits() == call.options().permits()) {
      remember(call);
    }
  }

  /** After a resize, call this under its lock, so that totals are recorded in the store's order. */
  synchronized void remember(LockedCall call) {
    totals.merge(
        key(call),
        Total.of(call),
        (known, added) -> known.fixed() && known.permits() == added.permits() ? known : added);
    if (totals.size() > MAX_REMEMBERED) {
      totals.pollFirstEntry();
    }
  }

  private static LockId key(LockedCall call) {
    return call.lockId(call.name());
  }
}
