package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The lease passed to a multi-lock method if enclosing calls already hold some of its locks. It is
 * a view: each member is released by the call that acquired it. Immutable.
 */
final class CombinedLease implements Lease {

  private final String name;
  private final List<Lease> members;

  private CombinedLease(String name, List<Lease> members) {
    this.name = name;
    this.members = members;
  }

  /** Combines leases, keyed by lock name. A single lease is returned as it is. */
  static Lease of(String name, Map<String, Lease> leases) {
    List<Lease> members = List.copyOf(new TreeMap<>(leases).values());
    return members.size() == 1 ? members.get(0) : new CombinedLease(name, members);
  }

  @Override
  public String name() {
    return name;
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
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "This lease holds no lock named '" + lockName + "'; it holds " + name))
        .fencingToken();
  }

  @Override
  public List<Lease> members() {
    return members;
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
  public boolean closeAfter(Duration time) {
    throw notReleasable();
  }

  @Override
  public void close() {
    throw notReleasable();
  }

  private UnsupportedOperationException notReleasable() {
    return new UnsupportedOperationException(
        "The locks " + name + " are released by the @Locked methods that acquired them");
  }
}
