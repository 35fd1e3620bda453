package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.intercept.HeldLocks.Grant;
import dev.holdfast.spring.intercept.HeldLocks.LockId;
import dev.holdfast.spring.jpa.PersistenceContexts;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * One call of a {@code @Locked} method.
 *
 * @param invocation the intercepted invocation
 * @param target the object behind the proxy
 * @param method the parsed annotation
 * @param client the client that provides the lock
 * @param names the lock names, sorted and distinct; not empty
 * @param reentered the leases that enclosing calls already hold for some of these names
 * @param waitFor the longest wait for the lock
 * @param keepsLocks whether the locks are held until the caller's transaction ends
 */
record LockedCall(
    MethodInvocation invocation,
    Object target,
    LockedMethod method,
    LockClient client,
    List<String> names,
    Map<String, Lease> reentered,
    Duration waitFor,
    boolean keepsLocks) {

  LockedCall reentering(Map<String, Lease> held) {
    return new LockedCall(invocation, target, method, client, names, held, waitFor, keepsLocks);
  }

  LockedCall withInvocation(MethodInvocation copy) {
    return new LockedCall(copy, target, method, client, names, reentered, waitFor, keepsLocks);
  }

  LockedCall keepingLocks() {
    return new LockedCall(invocation, target, method, client, names, reentered, waitFor, true);
  }

  LockId lockId(String lockName) {
    return new LockId(client, lockName, method.usesPermits());
  }

  /** The outermost transaction that keeps one of these locks. */
  @Nullable KeptLocks findKeepingTransaction(Collection<String> lockNames) {
    return KeptLocks.isAnyKept()
        ? KeptLocks.findKeepingTransaction(lockNames.stream().map(this::lockId).toList())
        : null;
  }

  /** The lock's name, or all names of a multi-lock; for messages. */
  String name() {
    return String.join(", ", names);
  }

  List<String> namesToAcquire() {
    return reentered.isEmpty()
        ? names
        : names.stream().filter(name -> !reentered.containsKey(name)).toList();
  }

  /** The lock of {@link #namesToAcquire}. Not for a method that uses permits. */
  DistributedLock lock() {
    return lockWithMinimumHold().orElseGet(() -> method.lock(client, namesToAcquire()));
  }

  /**
   * The lock with {@code atLeast} applied. Empty if there is no minimum hold time, or a custom lock
   * class does not support {@code atLeast}.
   */
  Optional<DistributedLock> lockWithMinimumHold() {
    try {
      return method
          .atLeast()
          .filter(it -> !it.isZero())
          .map(it -> method.lock(client, namesToAcquire()).atLeast(it));
    } catch (UnsupportedOperationException atLeastUnsupported) {
      return Optional.empty();
    }
  }

  /** Invokes the method when enclosing calls or transactions hold all of its names. */
  @Nullable Object proceedReentrant() throws Throwable {
    // Reload the cached JPA entities in two cases. (1) A lock is held only by a transaction, not by
    // a running call: the acquiring code may not have reloaded them. (2) This method is fenced
    // (its commits check the fencing token) and the outer call is not: an earlier holder can still
    // commit until this call records its token in the database.
    boolean refresh =
        !names.stream().map(this::lockId).allMatch(HeldLocks::isHeldByRunningCall)
            || (method.fenced() != null
                && !reentered.values().stream()
                    .allMatch(lease -> FencedMethod.isFenced(lease, method.exclusive())));
    return run(CombinedLease.of(name(), reentered), reentered, refresh);
  }

  /** Invokes the method under a newly acquired lease of {@link #namesToAcquire}. */
  @Nullable Object proceedWithNewLease(Lease lease) throws Throwable {
    Map<String, Lease> members = membersWith(lease);
    // Do not reload JPA entities for a method that returns a publisher. It may run on any thread,
    // and that thread's persistence context would not be the caller's.
    boolean refresh = method.result() == ResultKind.VALUE || method.result() == ResultKind.STAGE;
    return run(reentered.isEmpty() ? lease : CombinedLease.of(name(), members), members, refresh);
  }

  /** Maps each of the call's names to its lease, whether reentered or newly {@code acquired}. */
  Map<String, Lease> membersWith(Lease acquired) {
    if (names.size() == 1) {
      return Map.of(name(), acquired);
    }
    Map<String, Lease> members = new HashMap<>(reentered);
    acquired.members().forEach(member -> members.put(member.name(), member));
    return members;
  }

  /** Invokes the method with the lease as the thread's current one. */
  private @Nullable Object run(Lease lease, Map<String, Lease> members, boolean refresh)
      throws Throwable {
    if (invocation instanceof ProxyMethodInvocation proxied) {
      proxied.setArguments(method.withLease(invocation.getArguments(), lease));
    }
    Map<LockId, Grant> grants = HeldLocks.push(this, lease, members);
    try {
      List<Lease> leasesToCheck = handToTransaction(grants);
      leasesToCheck.forEach(it -> it.requireRemaining(Duration.ZERO));
      Object result = runFenced(names.stream().map(members::get).iterator(), refresh);
      leasesToCheck.forEach(it -> it.requireRemaining(Duration.ZERO));
      return result;
    } finally {
      HeldLocks.pop();
    }
  }

  /**
   * Hands the locks to the caller's transaction if {@link #keepsLocks} is set. Returns the leases
   * that a transaction keeps and that this call must therefore check for loss itself: a loss is
   * normally reported by the release, which comes only after the call. The leases of fenced methods
   * are omitted, because fencing checks them.
   */
  private List<Lease> handToTransaction(Map<LockId, Grant> grants) {
    KeptLocks kept = keepsLocks ? KeptLocks.ofCurrentTransaction() : null;
    List<Lease> leasesToCheck = new ArrayList<>();
    grants.forEach(
        (key, grant) -> {
          if (kept != null && HeldLocks.canBeKept(key)) {
            kept.keep(key, grant);
          }
          if (method.onLost() != OnLost.LOG
              && KeptLocks.find(key) != null
              && !HeldLocks.isFenced(key)) {
            leasesToCheck.add(grant.lease());
          }
        });
    if (kept != null) {
      leasesToCheck.forEach(kept::requireAtCommit);
    }
    return leasesToCheck;
  }

  /**
   * Wraps the method in one nested fenced call per lease. The leases are sorted by name, so all
   * callers lock the database rows that store the fencing tokens in the same order, and cannot
   * deadlock on them.
   */
  private @Nullable Object runFenced(Iterator<Lease> leases, boolean refresh) throws Throwable {
    FencedMethod fenced = method.fenced();
    return fenced == null || !leases.hasNext()
        ? invokeMethod(refresh)
        : fenced.run(
            leases.next(),
            client.store(),
            method.exclusive(),
            waitFor,
            keepsLocks,
            () -> runFenced(leases, refresh));
  }

  /**
   * Reloads the cached entities if requested, then invokes the method. The reload reads from the
   * database, so in a fenced call it must run under the same token checks as the method.
   */
  private @Nullable Object invokeMethod(boolean refresh) throws Throwable {
    if (!refresh || !method.refreshEntities()) {
      return invocation.proceed();
    }
    Runnable afterCall =
        PersistenceContexts.refresh(
            method.methodName(), invocation.getArguments(), method.suspendsTransaction());
    try {
      return invocation.proceed();
    } finally {
      afterCall.run();
    }
  }

  /** Invokes the fallback method on the target. */
  @Nullable Object invokeFallback(Method fallback, LockNotAcquiredException failure)
      throws Throwable {
    @Nullable Object[] args = invocation.getArguments();
    if (fallback.getParameterCount() > args.length) {
      args = Arrays.copyOf(args, args.length + 1);
      args[args.length - 1] = failure;
    }
    try {
      return fallback.invoke(target, args);
    } catch (InvocationTargetException wrapped) {
      throw wrapped.getTargetException();
    }
  }
}
