package dev.holdfast.guard.fence.lease;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The leases under which one thread's statements may run. Confined to that thread, except that
 * another may end a transaction, and so remove it from the two concurrent collections.
 */
public final class ThreadLeases {
  private static final ThreadLocal<@Nullable ThreadLeases> CURRENT = new ThreadLocal<>();

  /** By their {@link GuardedLease#order}, so that a transaction visits each of them only once. */
  private final SequencedSet<GuardedLease> leases = new LinkedHashSet<>(2);

  long lastOrder;

  /** The leases under which a query has read an old snapshot, and that snapshot's transaction. */
  final Map<GuardedLease, GuardedTransaction> oldReads = new ConcurrentHashMap<>();

  /** The locks of open transactions, for which the thread must not wait. */
  final Set<DatabaseLock> takenEarly = ConcurrentHashMap.newKeySet();

  /** The lock of a statement that has committed, whose results a release would replace. */
  @Nullable DatabaseLock lingering;

  /** Null if the thread has no lease, or runs Holdfast's own statements. */
  public static @Nullable ThreadLeases current() {
    return CURRENT.get();
  }

  public static void setCurrent(@Nullable ThreadLeases leases) {
    CURRENT.set(leases);
  }

  /** The database's locks that the thread's open transactions have from their start. */
  public Collection<DatabaseLock> takenEarly() {
    return Collections.unmodifiableSet(takenEarly);
  }

  public boolean isEmpty() {
    return leases.isEmpty();
  }

  public Collection<GuardedLease> all() {
    return List.copyOf(leases);
  }

  /** Called whenever code begins to use the lease. */
  public void add(GuardedLease lease) {
    lease.order = ++lastOrder;
    leases.addLast(lease);
  }

  /** An open transaction still checks the lease if it has written under it. */
  public void remove(GuardedLease lease) {
    leases.remove(lease);
    oldReads.remove(lease);
    releaseLingering();
  }

  public boolean hasReadOldSnapshot(GuardedLease lease) {
    return oldReads.containsKey(lease);
  }

  /** Called if the code that has read an old snapshot has left nothing to write. */
  public void forgetOldSnapshot(GuardedLease lease) {
    oldReads.remove(lease);
  }

  /** Checks the leases for a commit that no connection's proxy will see. */
  public void verify() {
    GuardedLease.verify(since(0).stream().filter(GuardedLease::require).toList());
  }

  /** The leases that apply to the next statement, and were added after this position. */
  List<GuardedLease> since(long order) {
    if (order == lastOrder) {
      return List.of();
    }
    List<GuardedLease> found = new ArrayList<>(2);
    for (GuardedLease lease : leases.reversed()) {
      if (lease.order <= order) {
        break;
      }
      if (lease.applies()) {
        found.add(lease);
      }
    }
    return Collections.unmodifiableList(found);
  }

  void releaseLingering() {
    DatabaseLock lock = lingering;
    lingering = null;
    if (lock != null) {
      lock.releaseIfLingering();
    }
  }
}
