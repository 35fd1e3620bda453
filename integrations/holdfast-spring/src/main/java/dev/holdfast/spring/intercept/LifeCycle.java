package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.RevokeMode;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.HeldLocks.Hold;
import dev.holdfast.spring.held.KeptLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.intercept.GuardedCalls.RunningCall;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.jpa.PersistenceContexts.AfterCall;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.store.support.PauseWait;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;

/**
 * One execution of a {@code @Locked} call: acquire (or handle a busy lock), begin, run, release.
 *
 * <p>{@link #runBlocking} takes these steps on the caller's thread. {@link ReactiveCalls} and
 * {@link CoroutineCall} take them one after another without blocking, each on any thread.
 */
final class LifeCycle {

  /** What all executions share. */
  record Services(GuardedCalls calls, Semaphores semaphores, Supplier<LockAcquirer> acquirer) {}

  private static final Logger LOGGER = System.getLogger(LifeCycle.class.getName());

  final LockedCall call;
  private final LockedMethod method;
  private final Services services;
  private final PauseWait pause;

  /** Set by {@link #begin}. The thread that releases may be another one. */
  private volatile @Nullable RunningCall running;

  LifeCycle(Services services, LockedCall call) {
    this.services = services;
    this.call = call;
    this.method = call.method();
    this.pause = new PauseWait(System::nanoTime, () -> services.calls().closing);
  }

  /** Starts another execution, such as the next subscription to the same publisher. */
  LifeCycle next(LockedCall copy) {
    return new LifeCycle(services, copy);
  }

  /** Runs a method that returns a value or a future. */
  @SuppressWarnings("FutureReturnValueIgnored") // The future is returned to the method's caller.
  @Nullable Object runBlocking() throws Throwable {
    if (call.namesToAcquire().isEmpty()) {
      return run(null);
    }
    boolean returnsFuture = method.result() == ResultKind.STAGE;
    Lease lease = acquire().orElse(null);
    if (lease == null) {
      Object busy = onBusy(() -> BusyLocks.notAcquired(call));
      return busy == null && returnsFuture ? CompletableFuture.completedFuture(null) : busy;
    }
    Object result;
    try {
      if (!returnsFuture) {
        markThreadOwned(lease);
      }
      begin();
      result = run(lease);
      if (returnsFuture) {
        StageCalls.awaitPlainFuture(result);
      }
    } catch (Throwable failure) {
      releaseUnlessKept(lease, failure);
      throw failure;
    }
    if (returnsFuture && result instanceof CompletionStage<?> work) {
      return StageCalls.thenRelease(work, failure -> releaseAsync(lease, failure, Runnable::run));
    }
    releaseUnlessKept(lease, null);
    return result;
  }

  private static void markThreadOwned(Lease lease) {
    for (Lease member : lease.members()) {
      if (member instanceof StoreLease stored) {
        stored.markThreadOwned();
      }
    }
  }

  // Acquire.

  /** Waits for the lock or permit; returns empty if it stayed busy. */
  private Optional<Lease> acquire() throws InterruptedException {
    FencedMethod fenced = method.fenced();
    if (fenced != null) {
      fenced.checkCallersTransaction(call.keepsLocks());
    } else {
      OpenTransactions.check(call);
    }
    LockAcquirer acquirer = services.acquirer().get();
    try {
      for (; ; Thread.sleep(PauseWait.DELAY_MILLIS)) {
        try {
          return method.usesPermits()
              ? services.semaphores().tryAcquire(call, acquirer)
              : acquirer.tryAcquire(call.client(), call.lock(), call.waitFor());
        } catch (StoreUnavailableException failure) {
          if (!isJob() || !pause.repeats(failure)) {
            throw failure;
          }
        }
      }
    } catch (InterruptedException interrupted) {
      if (Arrays.asList(call.invocation().getMethod().getExceptionTypes())
          .contains(InterruptedException.class)) {
        throw interrupted;
      }
      Thread.currentThread().interrupt();
      CancellationException cancelled =
          new CancellationException(
              method.methodName() + ": interrupted while waiting for '" + call.name() + "'");
      cancelled.initCause(interrupted);
      throw cancelled;
    }
  }

  /** Requests the lock or permit without blocking. Cancelling the future withdraws the request. */
  CompletableFuture<Lease> acquireAsync() {
    Supplier<CompletableFuture<Lease>> attempt =
        method.usesPermits()
            ? () -> services.semaphores().acquireAsync(call)
            : () -> call.lock().acquireAsync(call.waitFor());
    return isJob() ? pause.acquireAsync(attempt) : attempt.get();
  }

  /** Whether to wait through a grace period. A direct call or a wait time keeps its limit. */
  private boolean isJob() {
    return method.declaration().scheduled() && call.waitFor().isZero() && Caller.isTaskRunner();
  }

  /** See {@link LockAcquirer#observe}. */
  CompletableFuture<Lease> observe(CompletableFuture<Lease> request, @Nullable Object parent) {
    return services.acquirer().get().observe(call.client(), call.name(), request, parent);
  }

  /**
   * Calls the fallback, skips the call, or throws.
   *
   * @param busy not called for a skipped call, because it may query the store
   */
  @Nullable Object onBusy(Supplier<LockNotAcquiredException> busy) throws Throwable {
    Method fallback = method.declaration().fallback();
    if (fallback == null && method.options().skipIfBusy()) {
      LOGGER.log(Level.DEBUG, "{0} is skipped: ''{1}'' is busy", method.methodName(), call.name());
      Class<?> type = call.invocation().getMethod().getReturnType();
      return type == Optional.class ? Optional.empty() : null;
    }
    if (fallback == null) {
      throw busy.get();
    }
    @Nullable Object[] args = call.invocation().getArguments();
    if (fallback.getParameterCount() > args.length) {
      args = Arrays.copyOf(args, args.length + 1);
      args[args.length - 1] = busy.get();
    }
    return AopUtils.invokeJoinpointUsingReflection(call.target(), fallback, args);
  }

  // Run.

  /** Registers the call as in flight, until its release. */
  void begin() {
    running = services.calls().begin(method.result() == ResultKind.VALUE);
  }

  boolean hasBegun() {
    return running != null;
  }

  /**
   * Invokes the method, with its lease as the thread's current one.
   *
   * @param acquired null if enclosing calls or transactions hold all of the names
   */
  @Nullable Object run(@Nullable Lease acquired) throws Throwable {
    boolean refresh = method.options().refreshEntities() && mayHaveStaleEntities(acquired);
    Hold hold = Hold.of(call, acquired);
    if (call.invocation() instanceof ProxyMethodInvocation proxied) {
      proxied.setArguments(method.withLease(proxied.getArguments(), hold.lease()));
    }
    InterruptOnLoss interrupt =
        method.options().onLost() == OnLost.INTERRUPT ? new InterruptOnLoss(call, acquired) : null;
    HeldLocks.enter(hold);
    try {
      // A loss is normally reported by the release, which for these comes only after the call.
      List<Lease> kept =
          KeptLocks.handOver(
              hold.grants(), call.keepsLocks(), method.options().onLost() != OnLost.LOG);
      Object result = runFenced(hold.members().iterator(), refresh);
      kept.forEach(it -> it.requireRemaining(Duration.ZERO));
      return result;
    } finally {
      HeldLocks.exit(hold);
      if (interrupt != null) {
        interrupt.end();
      }
    }
  }

  private boolean mayHaveStaleEntities(@Nullable Lease acquired) {
    if (acquired != null) {
      // Do not reload JPA entities for a method that returns a publisher. It may run on any thread,
      // and that thread's persistence context would not be the caller's.
      return method.result() == ResultKind.VALUE || method.result() == ResultKind.STAGE;
    }
    // A reentrant call reloads them in two cases. (1) A lock is held only by a transaction, not by
    // a running call: the acquiring code may not have reloaded them. (2) This method is fenced
    // (its commits check the fencing token) and the outer call is not: an earlier holder can still
    // commit until this call records its token in the database.
    return !call.names().stream().map(call::lockId).allMatch(HeldLocks::isHeldByRunningCall)
        || (method.fenced() != null
            && !call.reentered().values().stream()
                .allMatch(lease -> FencedMethod.isFenced(lease, method.exclusive())));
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
            call.client().store(),
            method.exclusive(),
            call.waitFor(),
            call.keepsLocks(),
            () -> runFenced(leases, refresh));
  }

  /**
   * Reloads the cached entities if requested, then invokes the method. The reload reads from the
   * database, so in a fenced call it must run under the same token checks as the method.
   */
  private @Nullable Object invokeMethod(boolean refresh) throws Throwable {
    MethodInvocation invocation = call.invocation();
    if (!refresh) {
      return invocation.proceed();
    }
    AfterCall afterCall =
        PersistenceContexts.refresh(
            method.methodName(),
            invocation.getArguments(),
            method.suspendsTransaction(),
            method.result() == ResultKind.VALUE,
            method.reporter());
    boolean returned = false;
    try {
      Object result = invocation.proceed();
      returned = true;
      return result;
    } finally {
      afterCall.run(returned);
    }
  }

  // Release.

  /** Releases the lease now, unless this call or a nested call has handed it to a transaction. */
  private void releaseUnlessKept(Lease lease, @Nullable Throwable failure) {
    if (!KeptLocks.takeOver(call, lease, () -> release(lease, null))) {
      RunningCall begun = running;
      if (begun != null) {
        OpenTransactions.checkRelease(call, begun.startNanos(), begun.elapsed());
      }
      release(lease, failure);
    }
  }

  /**
   * Releases the lease.
   *
   * @param failure the method's exception; null if it succeeded
   */
  private void release(Lease lease, @Nullable Throwable failure) {
    try {
      if (!delaysRelease(lease)) {
        lease.close();
      }
    } catch (RuntimeException releaseFailure) {
      onReleaseFailure(releaseFailure, failure);
    } finally {
      end();
    }
  }

  /**
   * Like {@link #release}, without blocking.
   *
   * @param blocking used only if the method never began
   */
  CompletableFuture<Void> releaseAsync(
      Lease lease, @Nullable Throwable failure, Executor blocking) {
    if (!hasBegun() && call.lockWithMinimumHold().isPresent()) {
      return CompletableFuture.runAsync(() -> cancelMinimumHold(lease), blocking);
    }
    return CompletableFuture.completedFuture(lease)
        .thenCompose(
            it -> delaysRelease(it) ? CompletableFuture.completedFuture(null) : it.closeAsync())
        .exceptionally(
            releaseFailure -> {
              if (!(StageCalls.unwrap(releaseFailure) instanceof RuntimeException cause)) {
                throw new CompletionException(StageCalls.unwrap(releaseFailure));
              }
              onReleaseFailure(cause, failure);
              return null;
            })
        .whenComplete((released, problem) -> end());
  }

  private void end() {
    RunningCall begun = running;
    if (begun != null) {
      services.calls().end(begun);
    }
  }

  /**
   * If the store does not enforce the minimum hold time, schedules the release for when that time
   * has passed. Returns whether it did.
   */
  private boolean delaysRelease(Lease lease) {
    RunningCall begun = running;
    if (begun == null || call.lockWithMinimumHold().isPresent()) {
      return false;
    }
    Duration remaining = method.options().atLeast().orElse(Duration.ZERO).minus(begun.elapsed());
    return remaining.compareTo(Duration.ZERO) > 0 && lease.closeAfter(remaining);
  }

  /**
   * Handles a lost lock or another failure of the release: logs or throws it, or adds it to the
   * method's own exception as suppressed.
   */
  private void onReleaseFailure(RuntimeException releaseFailure, @Nullable Throwable failure) {
    boolean lost = releaseFailure instanceof LockLostException;
    if (releaseFailure instanceof LockLostException loss && method.fenced() != null) {
      // Only log the loss. Each commit of a fenced method was checked against the fencing token and
      // is valid, and an exception could make the caller repeat that work.
      LOGGER.log(
          Level.WARNING,
          "{0} lost lock ''{1}'' ({2}). Fencing covers only JDBC work on its thread, and no other effects",
          method.methodName(),
          loss.lockName(),
          loss.reason());
    } else if (releaseFailure instanceof ReleaseUnknownException
        || (lost && method.options().onLost() == OnLost.LOG)) {
      // Only log in these two cases. onLost = LOG asks for that. And if the release's outcome is
      // unknown, the lock was still held until the work ended, so the call has not failed.
      LOGGER.log(Level.WARNING, releaseFailure.getMessage());
    } else if (lost && failure != null) {
      failure.addSuppressed(releaseFailure);
    } else {
      throw releaseFailure;
    }
  }

  /**
   * Releases the lock without its minimum hold time. Used when cancellation kept the method from
   * starting, so that another instance can run it at once.
   */
  private void cancelMinimumHold(Lease lease) {
    try {
      lease.close();
    } catch (LockLostException | ReleaseUnknownException failure) {
      LOGGER.log(Level.WARNING, failure.getMessage());
    }
    try {
      for (String name : call.namesToAcquire()) {
        call.client().revoke(name, lease.fencingToken(name), RevokeMode.FORCE, Duration.ZERO);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException failure) {
      LOGGER.log(Level.WARNING, "Lock '" + lease.name() + "' keeps its minimum hold time", failure);
    }
  }
}
