package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.store.support.PauseWait;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The first step of a call: waits for its lock or permit. Thread-safe. */
public record Acquisition(
    GuardedCalls calls, Semaphores semaphores, Supplier<LockAcquirer> acquirer) {

  /** Waits for the lock or permit; returns empty if it stayed busy. */
  public Optional<Lease> await(LockedCall call) throws InterruptedException {
    PauseWait pause = pauseWait();
    for (; ; Thread.sleep(PauseWait.DELAY_MILLIS)) {
      try {
        return call.method().usesPermits()
            ? semaphores.tryAcquire(call, acquirer.get())
            : acquirer.get().tryAcquire(call.client(), call.lock(), call.waitFor());
      } catch (StoreUnavailableException failure) {
        if (!isJob(call) || !pause.repeats(failure)) {
          throw failure;
        }
      }
    }
  }

  /** Requests the lock or permit without blocking. Cancelling the future withdraws the request. */
  CompletableFuture<Lease> acquireAsync(LockedCall call) {
    Supplier<CompletableFuture<Lease>> attempt =
        call.method().usesPermits()
            ? () -> semaphores.acquireAsync(call)
            : () -> call.lock().acquireAsync(call.waitFor());
    return isJob(call) ? pauseWait().acquireAsync(attempt) : attempt.get();
  }

  private PauseWait pauseWait() {
    return new PauseWait(System::nanoTime, () -> calls.closing);
  }

  /** Whether to wait through a grace period. A direct call or a wait time keeps its limit. */
  private static boolean isJob(LockedCall call) {
    return call.method().declaration().scheduled()
        && call.waitFor().isZero()
        && Caller.isTaskRunner();
  }

  /** See {@link LockAcquirer#observe}. */
  CompletableFuture<Lease> observe(
      LockedCall call, CompletableFuture<Lease> request, @Nullable Object parent) {
    return acquirer.get().observe(call.client(), call.name(), request, parent);
  }
}
