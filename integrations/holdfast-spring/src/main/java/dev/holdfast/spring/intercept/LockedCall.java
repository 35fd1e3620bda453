package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.intercept.LockedMethod.ResultKind;
import dev.holdfast.spring.jpa.PersistenceContexts;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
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
 * @param name the lock's name
 * @param waitFor the longest wait for the lock
 * @param nested whether this call's publisher was subscribed to from within the publisher of
 *     another {@code @Locked} method
 */
record LockedCall(
    MethodInvocation invocation,
    Object target,
    LockedMethod method,
    LockClient client,
    String name,
    Duration waitFor,
    boolean nested) {

  LockedCall asNested() {
    return new LockedCall(invocation, target, method, client, name, waitFor, true);
  }

  DistributedLock lock() {
    return lockWithMinimumHold().orElseGet(() -> method.lock(client, name));
  }

  /**
   * Empty if there is no minimum hold time, or a custom lock class does not support {@code
   * atLeast}.
   */
  Optional<DistributedLock> lockWithMinimumHold() {
    try {
      return method
          .atLeast()
          .filter(it -> !it.isZero())
          .map(it -> method.lock(client, name).atLeast(it));
    } catch (UnsupportedOperationException atLeastUnsupported) {
      return Optional.empty();
    }
  }

  /** Invokes the method under a lease that an outer call has acquired. */
  @Nullable Object proceedReentrant(Lease lease) throws Throwable {
    // If this method is fenced (its commits check the fencing token) and the outer call is not,
    // reload the cached JPA entities: an earlier holder can still commit until the token is
    // recorded in the database.
    return run(lease, method.fenced() != null && !FencedMethod.isFenced(lease, method.exclusive()));
  }

  private @Nullable Object run(Lease lease, boolean refresh) throws Throwable {
    if (invocation instanceof ProxyMethodInvocation proxied) {
      proxied.setArguments(method.withLease(invocation.getArguments(), lease));
    }
    FencedMethod fenced = method.fenced();
    return fenced == null
        ? invokeMethod(refresh)
        : fenced.run(
            lease, client.store(), method.exclusive(), waitFor, () -> invokeMethod(refresh));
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

  /**
   * Invokes the method under a newly acquired lease, which is the thread's current one until the
   * method returns.
   */
  @Nullable Object proceedWithNewLease(Lease lease) throws Throwable {
    HeldLocks.push(client, name, method.exclusive(), lease);
    try {
      // Do not refresh for publishers: the method may run on any thread, whose persistence context
      // is not the caller's.
      return run(lease, method.result() == ResultKind.VALUE || method.result() == ResultKind.STAGE);
    } finally {
      HeldLocks.pop();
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
