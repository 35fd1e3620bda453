package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.store.support.LeaseView;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The lease of several locks that may have been acquired separately. It is a view: each member is
 * released by the code that acquired it. Immutable.
 */
public record CombinedLease(String name, List<Lease> members) implements LeaseView {

  /** Combines leases, which are sorted by name. A single lease is returned as it is. */
  public static Lease of(String name, List<Lease> members) {
    return members.size() == 1 ? members.get(0) : new CombinedLease(name, members);
  }

  @Override
  public long fencingToken() {
    throw new UnsupportedOperationException(
        "Each lock has its own fencing token: call fencingToken(lockName) with one of " + name);
  }

  @Override
  public long fencingToken(String lockName) {
    return members.stream()
        .filter(member -> member.name().equals(lockName))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "This lease holds no lock named '" + lockName + "'; it holds " + name))
        .fencingToken();
  }

  @Override
  public boolean isHeld() {
    return members.stream().allMatch(Lease::isHeld);
  }

  @Override
  public Duration remaining() {
    return Collections.min(members, Comparator.comparing(Lease::remaining)).remaining();
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    members.forEach(member -> member.requireRemaining(atLeast));
  }

  @Override
  public void onLost(Runnable listener) {
    AtomicBoolean notified = new AtomicBoolean();
    Runnable once =
        () -> {
          if (notified.compareAndSet(false, true)) {
            listener.run();
          }
        };
    members.forEach(member -> member.onLost(once));
  }

  @Override
  public Optional<LossReason> lossReason() {
    return members.stream().flatMap(member -> member.lossReason().stream()).findFirst();
  }

  @Override
  public String howToRelease() {
    return "is released by the calls that acquired its locks, or by unlock()";
  }
}
