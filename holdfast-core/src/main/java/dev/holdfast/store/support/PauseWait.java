package dev.holdfast.store.support;

import dev.holdfast.Lease;
import dev.holdfast.StoreUnavailableException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Repeats a job's attempt through a grace period. A queued job would run in every instance. */
public final class PauseWait {
  public static final long DELAY_MILLIS = 50;
  private static final System.Logger LOGGER = System.getLogger(PauseWait.class.getName());
  private final Supplier<Long> nanos;
  private final Supplier<Boolean> stopped;
  private final CompletableFuture<Lease> result = new CompletableFuture<>();
  private volatile @Nullable Long endNanos;

  public PauseWait(Supplier<Long> nanos, Supplier<Boolean> stopped) {
    this.nanos = nanos;
    this.stopped = stopped;
  }

  /** Whether to try again. Reclaims and crashes may postpone the first known end by a minute. */
  public boolean repeats(StoreUnavailableException failure) {
    var pause = GrantsPausedException.causing(failure);
    if (endNanos == null && pause.isPresent() && !stopped.get()) {
      endNanos = pause.get().endNanos();
      LOGGER.log(System.Logger.Level.WARNING, "The job is postponed: " + failure.getMessage());
    }
    // An outage gets no extra time, because another instance may have run the job by then.
    long extra = pause.isPresent() ? TimeUnit.MINUTES.toNanos(1) : 0;
    return endNanos != null && nanos.get() - endNanos < extra && !stopped.get();
  }

  /** Repeats without blocking. Cancelling the future withdraws the current attempt. */
  @SuppressWarnings("FutureReturnValueIgnored") // The result gets every outcome.
  public CompletableFuture<Lease> acquireAsync(Supplier<CompletableFuture<Lease>> attempt) {
    CompletableFuture<Lease> request = attempt.get();
    result.whenComplete((lease, failure) -> request.cancel(true));
    request.whenComplete(
        (lease, failure) -> {
          if (failure instanceof StoreUnavailableException unavailable && repeats(unavailable)) {
            CompletableFuture.delayedExecutor(DELAY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> Futures.forward(() -> acquireAsync(attempt), result));
          } else if (failure != null) {
            result.completeExceptionally(failure);
          } else if (!result.complete(lease)) {
            try (lease) {
              var unused = lease.holdAtLeast(Duration.ZERO); // The cancelled job never ran.
            }
          }
        });
    return result;
  }
}
