package dev.holdfast.spring.held;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.support.Lists;
import dev.holdfast.store.support.MemberNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The locks that one call asks for, apart from its work.
 *
 * @param names the lock names, sorted and distinct; not empty
 * @param reentered the leases that enclosing calls already hold for some of these names
 * @param waitFor the longest wait for the lock
 * @param keepsLocks whether the locks are held until the caller's transaction ends
 */
public record LockedCall(
    LockedMethod method,
    LockClient client,
    List<String> names,
    Map<String, Lease> reentered,
    Duration waitFor,
    boolean keepsLocks) {

  /** This call inside the calls and the transaction that enclose it. */
  public LockedCall within(Map<String, Lease> held, boolean keeps) {
    return new LockedCall(method, client, names, held, waitFor, keeps);
  }

  public LockOptions options() {
    return method.options();
  }

  public LockId lockId(String lockName) {
    return new LockId(client, lockName, method.usesPermits());
  }

  /** The lock's name, or all names of a multi-lock; for messages. */
  public String name() {
    return MemberNames.join(names);
  }

  public List<String> namesToAcquire() {
    return reentered.isEmpty()
        ? names
        : names.stream().filter(name -> !reentered.containsKey(name)).toList();
  }

  public List<LockId> ids() {
    return Lists.map(names, this::lockId);
  }

  public List<LockId> idsToAcquire() {
    return Lists.map(namesToAcquire(), this::lockId);
  }

  /** The lock of {@link #namesToAcquire}. Not for a method that uses permits. */
  public DistributedLock lock() {
    DistributedLock lock = method.lock(client, namesToAcquire());
    return hasMinimumHold() ? lock.atLeast(options().atLeast().orElseThrow()) : lock;
  }

  public boolean hasMinimumHold() {
    return options().atLeast().filter(Duration::isPositive).isPresent();
  }
}
