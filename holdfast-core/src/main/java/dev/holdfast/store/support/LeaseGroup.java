package dev.holdfast.store.support;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** The lease of several locks, which is held while all of theirs are. */
public interface LeaseGroup extends Lease {

  /** The leases of the locks; not empty. */
  List<? extends Lease> leases();

  /** Those of the {@link #leases} that have this name. Locks of several clients can share one. */
  default List<? extends Lease> leasesNamed(String lockName) {
    return leases().stream().filter(lease -> lease.name().equals(lockName)).toList();
  }

  @Override
  default long fencingToken() {
    throw new UnsupportedOperationException(
        "A multi-lock has one fencing token per member: call fencingToken(lockName) with one of "
            + name());
  }

  @Override
  default long fencingToken(String lockName) {
    List<? extends Lease> named = leasesNamed(lockName);
    if (named.size() != 1) {
      throw new IllegalArgumentException(
          "This lease holds %s named '%s'; it holds %s"
              .formatted(
                  named.isEmpty() ? "no lock" : "locks of several clients", lockName, name()));
    }
    return named.get(0).fencingToken();
  }

  @Override
  default boolean isHeld() {
    return leases().stream().allMatch(Lease::isHeld);
  }

  @Override
  default Duration remaining() {
    return firstToExpire().remaining();
  }

  @Override
  default void requireRemaining(Duration atLeast) {
    // Delegate, so that the exception names the lock whose lease has ended or will end first.
    firstToExpire().requireRemaining(atLeast);
  }

  private Lease firstToExpire() {
    return Collections.min(leases(), Comparator.comparing(Lease::remaining));
  }

  @Override
  default void onLost(Runnable listener) {
    Objects.requireNonNull(listener, "listener");
    AtomicBoolean notified = new AtomicBoolean();
    Runnable once =
        () -> {
          if (notified.compareAndSet(false, true)) {
            listener.run();
          }
        };
    leases().forEach(lease -> lease.onLost(once));
  }

  @Override
  default Optional<LossReason> lossReason() {
    return leases().stream().flatMap(lease -> lease.lossReason().stream()).findFirst();
  }
}
