package dev.holdfast.store.support;

import dev.holdfast.Lease;
import dev.holdfast.StoreUnavailableException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a job's attempt through a grace period. It does not queue, because the job would then run
 * in every instance. Attempts follow one another, on the caller's thread or a timer.
 */
public final class PauseWait {

  public static final long DELAY_MILLIS = 50;

  private static final System.Logger LOGGER = System.getLogger(PauseWait.class.getName());

  /** How far reclaims and further failovers may postpone the first known end. */
  private static final long POSTPONEMENT_MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LongSupplier nanos;
  private final BooleanSupplier stopped;
  private final CompletableFuture<Lease> result = new CompletableFuture<>();

  // Written by the first attempt that meets the pause.
  private volatile @Nullable Long limitNanos;

  public PauseWait(LongSupplier nanos, BooleanSupplier stopped) {
    this.nanos = nanos;
    this.stopped = stopped;
  }

  /** Whether to try again. An outage ends the wait: another instance may run the job meanwhile. */
  public boolean repeats(StoreUnavailableException failure) {
    var pause = GrantsPausedException.causing(failure);
    if (pause.isEmpty() || stopped.getAsBoolean()) {
      return false;
    }
    if (limitNanos == null) {
      limitNanos = pause.get().endNanos() + POSTPONEMENT_MAX_NANOS;
      LOGGER.log(System.Logger.Level.WARNING, "The job is postponed: " + failure.getMessage());
    }
    return nanos.getAsLong() - limitNanos < 0;
  }

  /** Repeats without blocking. Cancelling the future withdraws the current attempt. */
  @SuppressWarnings("FutureReturnValueIgnored") // The result gets every outcome.
  public CompletableFuture<Lease> acquireAsync(Supplier<CompletableFuture<Lease>> attempt) {
    CompletableFuture<Lease> request = attempt.get();
    result.whenComplete((lease, failure) -> request.cancel(true));
    request.whenComplete((lease, failure) -> {
      if (failure instanceof StoreUnavailableException unavailable && repeats(unavailable)) {
        CompletableFuture.delayedExecutor(DELAY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
            .execute(() -> Futures.forward(() -> acquireAsync(attempt), result));
      } else if (failure != null) {
        result.completeExceptionally(failure);
      } else if (!result.complete(lease)) {
        try (lease) {
          var _ = lease.holdAtLeast(Duration.ZERO); // The cancelled job never ran.
        }
      }
    });
    return result;
  }
}
