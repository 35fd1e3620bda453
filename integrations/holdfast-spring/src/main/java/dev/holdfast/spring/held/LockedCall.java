package dev.holdfast.spring.held;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Reporter.Finding;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.store.support.MemberNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The locks that one call asks for, apart from its work.
 *
 * @param fenced null unless the options ask for it
 * @param names the lock names, sorted and distinct; not empty
 * @param waitFor the longest wait for the lock
 * @param reentered the leases that the thread already holds for some of the names
 * @param keepsLocks whether the locks are held until the caller's transaction ends
 * @param keepsWrites whether they are held until a transaction ends that may have written under
 *     them
 * @param commitWait the longest wait for another holder's commit
 */
public record LockedCall(
    LockedMethod method,
    Reporter reporter,
    @Nullable FencedMethod fenced,
    LockClient client,
    List<String> names,
    Duration waitFor,
    Map<String, Lease> reentered,
    boolean keepsLocks,
    boolean keepsWrites,
    Duration commitWait) {

  /** This call inside the calls and the transaction that enclose it. */
  public LockedCall within(Map<String, Lease> held, boolean keeps, boolean keepsIfWritten) {
    return new LockedCall(
        method, reporter, fenced, client, names, waitFor, held, keeps, keepsIfWritten, commitWait);
  }

  /** A call outside any other. */
  public LockedCall(
      LockedMethod method,
      Reporter reporter,
      @Nullable FencedMethod fenced,
      LockClient client,
      List<String> names,
      Duration waitFor,
      Duration commitWait) {
    this(method, reporter, fenced, client, names, waitFor, Map.of(), false, false, commitWait);
  }

  public LockedCall withReporter(Reporter other) {
    return new LockedCall(
        method,
        other,
        fenced,
        client,
        names,
        waitFor,
        reentered,
        keepsLocks,
        keepsWrites,
        commitWait);
  }

  public boolean failsOnLoss() {
    return options().onLost() != OnLost.LOG;
  }

  /** Reports a mistake that the named transaction takes part in. */
  public void reportInTransaction(Warning warning, String transaction) {
    reporter.reportInTransaction(transaction, new Finding(warning, method.methodName(), List.of()));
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

  /** The lease of each name, in their order: a reentered one, or a member of the acquired one. */
  public List<Lease> members(@Nullable Lease acquired) {
    if (acquired != null && names.size() == 1) {
      return List.of(acquired);
    }
    Map<String, Lease> members = new TreeMap<>(reentered);
    if (acquired != null) {
      acquired.members().forEach(member -> members.put(member.name(), member));
    }
    return List.copyOf(members.values());
  }

  /** The lock of {@link #namesToAcquire}, with its options. Not for a method that uses permits. */
  public DistributedLock lock() {
    DistributedLock lock = new LockNames(client, namesToAcquire(), method.exclusive()).lock();
    lock = options().fair() ? lock.fair() : lock;
    lock = options().lease().map(lock::leaseTime).orElse(lock);
    return method.hasMinimumHold() ? lock.atLeast(options().atLeast().orElseThrow()) : lock;
  }
}
