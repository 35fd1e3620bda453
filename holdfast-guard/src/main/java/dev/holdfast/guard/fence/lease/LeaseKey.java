package dev.holdfast.guard.fence.lease;

import dev.holdfast.Lease;
import dev.holdfast.spi.StoreLease;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A lease's key among the database's locks, and the servers on which its earlier holders can no
 * longer commit. Used by one thread at a time.
 */
public final class LeaseKey {
  private final Lease lease;
  private final List<Object> cleared = new ArrayList<>(1);

  /** Zero until it is needed. */
  private long value;

  /** Null until it is needed. */
  private @Nullable GrantCommits grant;

  public LeaseKey(Lease lease) {
    this.lease = lease;
  }

  long value() {
    if (value == 0) {
      String location = lease instanceof StoreLease stored ? stored.storeLocation() : "";
      value = LockKeys.of(location, lease.name());
    }
    return value;
  }

  boolean isExclusive() {
    return !(lease instanceof StoreLease stored) || stored.isExclusive();
  }

  boolean isCleared(Object route) {
    if (!cleared.contains(route) && isExclusive() && grant().isCleared(route)) {
      cleared.add(route);
    }
    return cleared.contains(route);
  }

  GrantCommits grant() {
    if (grant == null) {
      GrantCommits own = new GrantCommits();
      Object shared = lease instanceof StoreLease stored ? stored.grantAttachment(own) : own;
      grant = shared instanceof GrantCommits known ? known : own;
    }
    return grant;
  }

  void markCleared(Object route) {
    cleared.add(route);
  }
}
