package dev.holdfast.spring.intercept;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.Permits;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.held.LockId;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.store.support.Futures;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Acquires the permits of {@code @Locked(permits = ...)} calls. The store keeps each semaphore's
 * total number of permits. This process sets the total to the declared number when it first uses a
 * name, and again if the total has disappeared or a template call has another number. Thread-safe.
 */
final class Semaphores {

  private static final Logger LOGGER = System.getLogger(Semaphores.class.getName());
  private static final int MAX_QUEUED = 10_000;
  private static final Duration RESIZE_POLL = Duration.ofMillis(100);

  /** A call and the time at which its wait began. Setting the total counts toward that wait. */
  private record Wait(LockedCall call, long startNanos) {

    Duration remaining() {
      Duration remaining = call.waitFor().minusNanos(System.nanoTime() - startNanos);
      return remaining.isNegative() ? Duration.ZERO : remaining;
    }

    LockNotAcquiredException notAcquired() {
      String message =
          "No permit of semaphore '%s' became free within %s: at most %d calls run at once"
              .formatted(call.name(), DurationText.of(call.waitFor()), call.options().permits());
      return new LockNotAcquiredException(message, call.name(), call.client().store(), null);
    }
  }

  private final KnownTotals totals = new KnownTotals();

  /** Bounds the non-blocking calls that wait for an attempt. */
  private final Semaphore queue = new Semaphore(MAX_QUEUED);

  /**
   * The pending attempts to set a total. Concurrent non-blocking calls share one attempt; otherwise
   * each would queue behind the queries and timeouts of all earlier calls.
   */
  private final Map<LockId, CompletableFuture<Boolean>> attempts = new ConcurrentHashMap<>();

  /** Waits for a permit. Throws a {@link LockNotAcquiredException} if none becomes free. */
  Lease acquire(LockedCall call) throws InterruptedException {
    Wait wait = new Wait(call, System.nanoTime());
    return new PermitLease(tryAcquire(call, wait).orElseThrow(wait::notAcquired));
  }

  private Optional<Permits> tryAcquire(LockedCall call, Wait wait) throws InterruptedException {
    boolean known = totals.isSet(call);
    while (known || setTotal(call, wait.remaining())) {
      try {
        return semaphore(call).tryAcquire(1, known ? call.waitFor() : wait.remaining());
      } catch (PermitsNotSetException deleted) {
        if (!known && wait.remaining().isZero()) {
          throw deleted;
        }
        LOGGER.log(Level.DEBUG, "The total has disappeared from the store", deleted);
        known = false;
      }
    }
    return Optional.empty();
  }

  /** Requests a permit without blocking. Cancelling the future withdraws the request. */
  CompletableFuture<Lease> acquireAsync(LockedCall call) {
    CompletableFuture<Lease> result = new CompletableFuture<>();
    Wait wait = new Wait(call, System.nanoTime());
    if (totals.isSet(call)) {
      request(wait, result, true);
    } else {
      setTotalAndRequest(wait, result);
    }
    return result;
  }

  private void request(Wait wait, CompletableFuture<Lease> result, boolean isFirstRequest) {
    LockedCall call = wait.call();
    CompletableFuture<Permits> request =
        semaphore(call).acquireAsync(1, isFirstRequest ? call.waitFor() : wait.remaining());
    var unusedWithdrawal = result.whenComplete((lease, failure) -> request.cancel(true));
    var _ =
        request.whenComplete((permit, failure) -> {
          if (failure == null) {
            if (!result.complete(new PermitLease(permit))) {
              var unusedRelease = permit.closeAsync();
            }
          } else if (failure instanceof PermitsNotSetException
              && (isFirstRequest || !wait.remaining().isZero())) {
            setTotalAndRequest(wait, result);
          } else {
            result.completeExceptionally(failure);
          }
        });
  }

  private void setTotalAndRequest(Wait wait, CompletableFuture<Lease> result) {
    LockedCall call = wait.call();
    if (!queue.tryAcquire()) {
      String message =
          "Cannot use semaphore '%s': %d calls wait for their totals to be set"
              .formatted(call.name(), MAX_QUEUED);
      result.completeExceptionally(
          new ClientOverloadedException(message, call.name(), call.client().store(), null));
      return;
    }
    // A chain keeps the calls in order. The dependents of a single future run newest first.
    var _ =
        attempts.compute(
            call.lockId(call.name()),
            (key, last) ->
                (last == null ? startAttempt(key, call) : last)
                    .whenComplete(
                        (usable, failure) -> afterAttempt(wait, result, usable, failure)));
  }

  private void afterAttempt(
      Wait wait,
      CompletableFuture<Lease> result,
      @Nullable Boolean usable,
      @Nullable Throwable failure) {
    queue.release();
    try {
      if (failure != null) {
        result.completeExceptionally(Futures.cause(failure));
        return;
      }
      totals.requireNoConflict(wait.call());
      if (!Boolean.TRUE.equals(usable)) {
        retryLater(wait, result);
      } else if (!result.isDone()) {
        request(wait, result, false);
      }
    } catch (RuntimeException refused) {
      result.completeExceptionally(refused);
    }
  }

  private CompletableFuture<Boolean> startAttempt(LockId key, LockedCall call) {
    Supplier<Boolean> attempt =
        () -> {
          try {
            return setTotal(call, Duration.ZERO);
          } catch (InterruptedException interrupted) {
            throw new CompletionException(interrupted);
          } finally {
            attempts.remove(key);
          }
        };
    return CompletableFuture.supplyAsync(attempt, Thread::startVirtualThread);
  }

  /**
   * Tries again after a pause, because another instance is changing the total. The shared attempt
   * does not wait for it, because each call has its own wait time.
   */
  private void retryLater(Wait wait, CompletableFuture<Lease> result) {
    Duration remaining = wait.remaining();
    if (remaining.isZero()) {
      result.completeExceptionally(wait.notAcquired());
    } else if (!result.isDone()) {
      long pause = Collections.min(List.of(remaining, RESIZE_POLL)).toNanos();
      CompletableFuture.delayedExecutor(pause, TimeUnit.NANOSECONDS, Runnable::run)
          .execute(() -> setTotalAndRequest(wait, result));
    }
  }

  /**
   * Sets the declared total. Returns false if the semaphore cannot be used yet: another caller held
   * the lock for changing the total throughout the wait, and the stored total is still above the
   * declared one.
   */
  private boolean setTotal(LockedCall call, Duration wait) throws InterruptedException {
    DistributedSemaphore semaphore = semaphore(call);
    int declared = call.options().permits();
    if (semaphore.trySetPermits(declared) || total(semaphore) == declared) {
      totals.onVerified(call);
      return true;
    }
    // Change the total under a lock. The store can only add a difference to a total, so two
    // instances that did this at the same time would apply the difference twice.
    Optional<Lease> resizeLease = call.client().lock(call.name() + ":permits").tryAcquire(wait);
    if (resizeLease.isEmpty()) {
      return total(semaphore) <= declared;
    }
    try (Lease lease = resizeLease.get()) {
      int stored = total(semaphore);
      if (stored != declared) {
        lease.requireRemaining(Duration.ZERO);
        semaphore.addPermits(declared - stored);
        LOGGER.log(
            Level.INFO,
            "{0} has changed the total of semaphore ''{1}'' from {2} to {3}",
            call.method().methodName(),
            call.name(),
            stored,
            declared);
      }
      totals.remember(call);
    }
    return true;
  }

  private static int total(DistributedSemaphore semaphore) {
    return Math.toIntExact(semaphore.inspect().capacity());
  }

  private static DistributedSemaphore semaphore(LockedCall call) {
    DistributedSemaphore semaphore = call.client().semaphore(call.name());
    return call.options().lease().map(semaphore::leaseTime).orElse(semaphore);
  }
}
