package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.engine.time.Blocking;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.spi.Scheduler.Timer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Releases the grants of an unsuccessful acquisition, and tracks the store's confirmations.
 * Thread-safe; only {@link #awaitLocal} blocks.
 */
public final class Rollback {

  /**
   * How long a caller that has timed out still waits for its request to be removed from the store.
   */
  public static final long WITHDRAWAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The timeout of {@link #awaitLocal}. An acquisition step never waits for the store, so this is
   * reached only if its thread is stuck.
   */
  private static final long STEP_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private final Map<PendingAcquisition, CompletableFuture<?>> inFlight = new ConcurrentHashMap<>();

  /**
   * Completes when the stage completes, the time limit passes, or the client and its timer are
   * closed.
   */
  static CompletableFuture<?> within(
      SessionServices client, CompletableFuture<?> stage, long limitNanos) {
    CompletableFuture<Boolean> finished = new CompletableFuture<>();
    Runnable finish = () -> finished.complete(true);
    Timer limit = client.context().waitTimer().schedule(finish, limitNanos);
    client.closingTasks().add(finish);
    var unused = stage.thenRun(finish);
    return finished.thenRun(
        () -> {
          limit.cancel();
          client.closingTasks().remove(finish);
        });
  }

  /**
   * Blocks an interrupted caller until its cancelled attempt has ended. Another thread may be in
   * the middle of a step, and would otherwise roll back during the caller's next acquisition.
   */
  public static void awaitLocal(CompletableFuture<?> ended) {
    Blocking.await(ended.handle((value, failure) -> true), STEP_NANOS_MAX, new SystemTime());
  }

  /** Starts releasing a granted member. */
  public void add(PendingAcquisition granted) {
    inFlight.values().removeIf(CompletableFuture::isDone);
    inFlight.put(granted, granted.rollBack(AcquireOutcome.CANCELLED));
  }

  /**
   * Completes within the limit: empty if every release is confirmed, otherwise with the failure.
   */
  public CompletableFuture<Optional<HoldfastException>> whenConfirmed(long limitNanos) {
    return CompletableFuture.allOf(
            unconfirmed()
                .map(release -> within(release.getKey().client, release.getValue(), limitNanos))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(finished -> unconfirmed().findAny().map(release -> failure(release.getKey())));
  }

  private Stream<Map.Entry<PendingAcquisition, CompletableFuture<?>>> unconfirmed() {
    return inFlight.entrySet().stream().filter(release -> !release.getValue().isDone());
  }

  private static HoldfastException failure(PendingAcquisition member) {
    String name = member.lease().queue().resource().name();
    String store = member.client.store();
    if (member.client.closed()) {
      return member.client.closedFailure(name);
    }
    return new StoreUnavailableException(
        "It was not acquired, and the store has not confirmed the release of '"
            + name
            + "', which was acquired with it. The client retries in the background.",
        name,
        store,
        member.lease().releaseFailure());
  }
}
