package dev.holdfast.store.support;

import dev.holdfast.Lease;
import java.util.List;

/**
 * The lease of several locks that may have been acquired separately. It is a view: each member is
 * released by the code that acquired it. Immutable.
 */
public record CombinedLease(String name, List<Lease> members) implements LeaseGroup, LeaseView {

  /** Combines leases, which are sorted by name. A single lease is returned as it is. */
  public static Lease of(String name, List<Lease> members) {
    return members.size() == 1 ? members.get(0) : new CombinedLease(name, List.copyOf(members));
  }

  @Override
  public List<Lease> leases() {
    return members;
  }

  @Override
  public String howToRelease() {
    return "is released by the calls that acquired its locks, or by unlock()";
  }
}
