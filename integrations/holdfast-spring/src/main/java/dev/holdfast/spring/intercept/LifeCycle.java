package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.bytecode.KotlinBridge;
import dev.holdfast.spring.declaration.DeferredWork;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.held.CallRelease;
import dev.holdfast.spring.held.KeptByWrites;
import dev.holdfast.spring.held.LockScope;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.held.ThreadLocks;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;

/**
 * Runs one invocation between the steps {@link Acquisition}, {@link LockScope} and {@link
 * CallRelease}. They know nothing of the invocation, so they also work without one.
 *
 * <p>{@link #runBlocking} takes these steps on the caller's thread. {@link ReactiveCalls} and
 * {@link CoroutineCall} take them one after another without blocking, each on any thread.
 */
public record LifeCycle(
    LockedCall call, MethodInvocation invocation, Acquisition acquisition, CallRelease release) {

  private static final Logger LOGGER = System.getLogger(LifeCycle.class.getName());

  public LifeCycle(LockedCall call, MethodInvocation invocation, Acquisition acquisition) {
    this(call, invocation, acquisition, new CallRelease(acquisition.calls(), call));
  }

  /** Runs the call, or returns the publisher or coroutine that will. */
  public @Nullable Object start() throws Throwable {
    LockedMethod method = call.method();
    return switch (method.result()) {
      case VALUE -> {
        Object result = runBlocking();
        DeferredWork.warnIfAsynchronous(result, method.methodName(), call.reporter());
        yield result;
      }
      case MONO, FLUX -> ReactiveCalls.publisher(this);
      case FLOW -> Coroutines.support().lockedFlow(new CoroutineCall(this));
      case SUSPEND -> {
        ThreadLocks.refuseIfHeld(call);
        yield Coroutines.support().invokeSuspending(new CoroutineCall(this));
      }
      case STAGE -> {
        Coroutines.refuseIfHeldByCoroutine(call);
        ThreadLocks.refuseIfHeld(call);
        yield runBlocking();
      }
    };
  }

  /** Runs a method that returns a value or a future. */
  private @Nullable Object runBlocking() throws Throwable {
    if (call.namesToAcquire().isEmpty()) {
      return run(null, null);
    }
    OpenTransactions.check(call);
    Lease lease = null;
    LockNotAcquiredException busy = null;
    try {
      lease = acquire().orElse(null);
    } catch (LockNotAcquiredException failure) {
      busy = KeptByWrites.explain(call, failure);
    }
    boolean returnsFuture = call.method().result() == ResultKind.STAGE;
    if (lease == null) {
      Object result = onBusy(busy);
      return result == null && returnsFuture ? CompletableFuture.completedFuture(null) : result;
    }
    var _ = release.begin(lease);
    return returnsFuture ? StageCalls.run(this) : run(lease, release);
  }

  /** An interrupt becomes unchecked, unless the method declares it. */
  private Optional<Lease> acquire() throws InterruptedException {
    try {
      return acquisition.await(call, call.method().reportsBusyLock());
    } catch (InterruptedException interrupted) {
      if (Arrays.asList(invocation.getMethod().getExceptionTypes())
          .contains(InterruptedException.class)) {
        throw interrupted;
      }
      Thread.currentThread().interrupt();
      String message =
          call.method().methodName() + ": interrupted while waiting for '" + call.name() + "'";
      var cancelled = new CancellationException(message);
      cancelled.initCause(interrupted);
      throw cancelled;
    }
  }

  /**
   * Calls the fallback, skips the call, or throws.
   *
   * @param busy null only if the method does not {@linkplain LockedMethod#reportsBusyLock report}
   *     it
   */
  @Nullable Object onBusy(@Nullable LockNotAcquiredException busy) throws Throwable {
    LockedMethod method = call.method();
    Method fallback = method.declaration().fallback();
    KotlinBridge bridge = method.declaration().bridge();
    if (fallback == null && method.options().skipIfBusy()) {
      LOGGER.log(Level.DEBUG, "{0} is skipped: ''{1}'' is busy", method.methodName(), call.name());
      Method returning =
          bridge == null || bridge.boxesResult() ? invocation.getMethod() : bridge.function();
      return returning.getReturnType() == Optional.class ? Optional.empty() : null;
    }
    if (fallback == null) {
      throw Objects.requireNonNull(busy);
    }
    @Nullable Object[] args = method.declaration().declaredArguments(invocation.getArguments());
    if (fallback.getParameterCount() > args.length) {
      args = Arrays.copyOf(args, args.length + 1);
      args[args.length - 1] = busy;
    }
    Object result = AopUtils.invokeJoinpointUsingReflection(invocation.getThis(), fallback, args);
    return bridge == null ? result : bridge.box(result);
  }

  /** Invokes the method in a {@link LockScope}, whose parameters these are. */
  @Nullable Object run(@Nullable Lease acquired, @Nullable CallRelease atExit) throws Throwable {
    try (LockScope scope = new LockScope(call, acquired, atExit)) {
      scope.keep();
      if (invocation instanceof ProxyMethodInvocation proxied) {
        proxied.setArguments(call.method().withLease(proxied.getArguments(), scope::exposeLease));
      }
      return scope.run(invocation.getArguments(), invocation::proceed);
    }
  }
}
