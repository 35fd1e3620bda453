package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.store.support.Blocking;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Releases the locks that an unsuccessful multi-lock acquisition has already acquired, and tracks
 * the store's confirmations. Also has static helpers for bounded waits during such cleanup.
 * Thread-safe; only {@link #awaitAttemptEnd} blocks.
 */
public final class Rollback {

  /**
   * How long a caller that has timed out still waits for its request to be removed from the store.
   */
  public static final long WITHDRAWAL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The timeout of {@link #awaitAttemptEnd}. Ending a cancelled attempt never waits for the store,
   * so this is reached only if the thread that is ending it is stuck.
   */
  private static final long ATTEMPT_END_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Map<PendingAcquisition, CompletableFuture<?>> releasesInFlight =
      new ConcurrentHashMap<>();

  /**
   * Completes when the stage completes, the time limit passes, or the client closes, which stops
   * its timer.
   */
  static CompletableFuture<?> whenDoneOrTimedOut(
      SessionServices client, CompletableFuture<?> stage, long timeoutNanos) {
    CompletableFuture<Boolean> finished = new CompletableFuture<>();
    Runnable finish = () -> finished.complete(true);
    Timer timeoutTimer = client.context().waitTimer().schedule(finish, timeoutNanos);
    client.closingTasks().add(finish);
    var _ = stage.thenRun(finish);
    return finished.thenRun(() -> {
      timeoutTimer.cancel();
      client.closingTasks().remove(finish);
    });
  }

  /**
   * Blocks an interrupted caller until its cancelled attempt has ended. Another thread may still be
   * processing a grant for that attempt, and would otherwise roll it back during the caller's next
   * acquisition.
   */
  public static void awaitAttemptEnd(CompletableFuture<?> ended) {
    Blocking.await(
        ended.handle((value, failure) -> true), ATTEMPT_END_TIMEOUT_NANOS, new SystemTime());
  }

  /** Starts releasing one lock that was granted. */
  public void add(PendingAcquisition granted) {
    CompletableFuture<?> release = granted.rollBack(AcquireOutcome.CANCELLED);
    releasesInFlight.put(granted, release);
    var _ = release.whenComplete((outcome, failure) -> releasesInFlight.remove(granted));
  }

  /**
   * Awaits the releases for at most the timeout. Completes empty if the store has confirmed all of
   * them, otherwise with the failure.
   */
  public CompletableFuture<Optional<HoldfastException>> whenConfirmed(long timeoutNanos) {
    return CompletableFuture.allOf(
            unconfirmed()
                .map(release ->
                    whenDoneOrTimedOut(release.getKey().client, release.getValue(), timeoutNanos))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(finished -> unconfirmed().findAny().map(release -> failure(release.getKey())));
  }

  private Stream<Map.Entry<PendingAcquisition, CompletableFuture<?>>> unconfirmed() {
    return releasesInFlight.entrySet().stream().filter(release -> !release.getValue().isDone());
  }

  private static HoldfastException failure(PendingAcquisition acquisition) {
    String name = acquisition.lease().queue().resource().name();
    String store = acquisition.client.store();
    if (acquisition.client.closed()) {
      return acquisition.client.closedFailure(name);
    }
    return new StoreUnavailableException(
        "The multi-lock was not acquired, and the store has not confirmed the rollback of '"
            + name
            + "'. The client retries in the background.",
        name,
        store,
        acquisition.lease().releaseFailure());
  }
}
