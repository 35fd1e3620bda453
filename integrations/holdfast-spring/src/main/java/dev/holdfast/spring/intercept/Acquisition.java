package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.store.support.PauseWait;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The first step of a call: waits for its lock or permit. Each instance serves one wait. */
final class Acquisition {

  private final LifeCycle.Services services;
  private final LockedCall call;
  private final LockedMethod method;
  private final PauseWait pause;

  Acquisition(LifeCycle.Services services, LockedCall call) {
    this.services = services;
    this.call = call;
    this.method = call.method();
    this.pause = new PauseWait(System::nanoTime, () -> services.calls().closing);
  }

  /** Waits for the lock or permit; returns empty if it stayed busy. */
  Optional<Lease> acquire() throws InterruptedException {
    FencedMethod fenced = method.fenced();
    if (fenced != null) {
      fenced.checkCallersTransaction(call.keepsLocks());
    } else {
      OpenTransactions.check(call);
    }
    LockAcquirer acquirer = services.acquirer().get();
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
}
