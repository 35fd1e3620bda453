package dev.holdfast.engine.request;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.AsyncReleases;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Read-only queries about holders, waiters and permits. */
public final class StoreQueries {

  private StoreQueries() {}

  /** Blocks for at most two command timeouts. */
  public static LockView inspect(SessionServices client, ResourceId resource) {
    awaitOwnReleases(client, resource);
    return awaitResponse(client, resource, inspectAsync(client, resource));
  }

  /** Blocks like {@link #inspect}; empty if the permits are not set. */
  public static Optional<Permits> permits(SessionServices client, ResourceId semaphore) {
    awaitOwnReleases(client, semaphore);
    return awaitResponse(
        client,
        semaphore,
        RetryingQuery.read(client, semaphore, () -> client.context().store().permits(semaphore)));
  }

  /** A query must not report a lease that the application has already released. */
  private static void awaitOwnReleases(SessionServices client, ResourceId resource) {
    client.checkOpen(resource);
    CompletableFuture<?> releases = client.asyncReleases().pendingFor(resource);
    if (releases != null) {
      Blocking.await(releases, AsyncReleases.TIMEOUT_NANOS, client.context().time());
    }
  }

  private static <T> T awaitResponse(
      SessionServices client, ResourceId resource, CompletableFuture<T> response) {
    Duration limit = client.context().store().commandTimeout().multipliedBy(2);
    try {
      return await(client, response, limit);
    } catch (HoldfastException failure) {
      throw Failures.forCaller(failure, resource);
    }
  }

  /** Blocks for a response. Throws only {@link HoldfastException}. */
  public static <T> T await(SessionServices client, CompletableFuture<T> call, Duration limit) {
    try {
      if (client.context().slowStart().await(call, limit.toNanos(), client.context().time())) {
        return Futures.resultOf(call);
      }
    } catch (RuntimeException failure) {
      throw Failures.of(failure, client.store());
    }
    String message =
        client.context().store().description()
            + " did not respond within "
            + DurationText.of(limit);
    throw new StoreUnavailableException(message, "", client.store(), null);
  }

  /**
   * Returns a snapshot that lists the exclusive holder, or at least one holder if there is any. It
   * may omit other holders, and waiters. Blocks like {@link #inspect}.
   */
  public static LockView anyHolder(SessionServices client, ResourceId resource) {
    awaitOwnReleases(client, resource);
    return awaitResponse(client, resource, anyHolderAsync(client, resource));
  }

  /** Like {@link #anyHolder}; completes on a store or timer thread. */
  public static CompletableFuture<LockView> anyHolderAsync(
      SessionServices client, ResourceId resource) {
    // The queue head covers only the first few holders, and those may all have expired. If it lists
    // none but omits others, read the whole queue.
    return inspectHeadOrWholeQueue(
        client, resource, head -> head.listsAllHolders() || !head.view().holders().isEmpty());
  }

  /**
   * Returns a snapshot that lists every holder, but may omit waiters. Blocks like {@link #inspect}.
   */
  public static LockView allHolders(SessionServices client, ResourceId resource) {
    awaitOwnReleases(client, resource);
    return awaitResponse(
        client, resource, inspectHeadOrWholeQueue(client, resource, QueueHead::listsAllHolders));
  }

  private static CompletableFuture<LockView> inspectHeadOrWholeQueue(
      SessionServices client, ResourceId resource, Predicate<QueueHead> suffices) {
    return RetryingQuery.read(
            client, resource, () -> client.context().store().inspectHead(resource))
        .thenCompose(head ->
            suffices.test(head)
                ? CompletableFuture.completedFuture(head.view())
                : inspectAsync(client, resource));
  }

  /** Like {@link #inspect}; completes on a store or timer thread. */
  public static CompletableFuture<LockView> inspectAsync(
      SessionServices client, ResourceId resource) {
    return RetryingQuery.read(client, resource, () -> client.context().store().inspect(resource));
  }
}
