package dev.holdfast.spring.intercept;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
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
    GuardedCalls calls, Semaphores semaphores, Supplier<Optional<WaitObserver>> observer) {

  /**
   * Waits for the lock or permit, and throws a {@link LockNotAcquiredException} if it stays busy.
   *
   * @param required false to get an empty result for a lock instead, which saves the query for its
   *     holder
   */
  public Optional<Lease> await(LockedCall call, boolean required) throws InterruptedException {
    PauseWait pause = pauseWait();
    for (; ; Thread.sleep(PauseWait.DELAY_MILLIS)) {
      try {
        return observer.get().isEmpty() ? attempt(call, required) : observedAttempt(call, required);
      } catch (StoreUnavailableException failure) {
        if (!isJob(call) || !pause.repeats(failure)) {
          throw failure;
        }
      }
    }
  }

  private Optional<Lease> attempt(LockedCall call, boolean required) throws InterruptedException {
    if (call.method().usesPermits()) {
      return Optional.of(semaphores.acquire(call));
    }
    DistributedLock lock = call.lock();
    return required ? Optional.of(lock.acquire(call.waitFor())) : lock.tryAcquire(call.waitFor());
  }

  private Optional<Lease> observedAttempt(LockedCall call, boolean required)
      throws InterruptedException {
    CompletableFuture<Lease> outcome = new CompletableFuture<>();
    var _ = observe(call, outcome, null);
    try {
      Optional<Lease> lease = attempt(call, required);
      lease.ifPresentOrElse(
          outcome::complete,
          () ->
              outcome.completeExceptionally(
                  new LockNotAcquiredException(
                      "The lock is busy", call.name(), call.client().store(), null)));
      return lease;
    } catch (InterruptedException | RuntimeException | Error failure) {
      outcome.completeExceptionally(failure);
      throw failure;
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

  /** See {@link WaitObserver#observe}. */
  CompletableFuture<Lease> observe(
      LockedCall call, CompletableFuture<Lease> request, @Nullable Object parent) {
    return observer.get().map(it -> it.observe(call, request, parent)).orElse(request);
  }
}
