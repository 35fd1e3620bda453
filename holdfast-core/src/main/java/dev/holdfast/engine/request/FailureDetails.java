package dev.holdfast.engine.request;

import dev.holdfast.LockView;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the holders and waiters of a lock, only to add detail to an exception. The reads are never
 * retried, and are shared or skipped when many calls fail at once. Thread-safe.
 */
public final class FailureDetails {

  private static final Duration HEAD_TIMEOUT = Duration.ofMillis(500);

  private FailureDetails() {}

  /**
   * Reads the head of the queue: its first holders and waiters. Completes on a store thread, or at
   * once. Never fails: the result is empty instead.
   */
  public static CompletableFuture<Optional<QueueHead>> headAsync(
      SessionServices client, ResourceId resource) {
    return readHead(client, resource, resource);
  }

  /**
   * Like {@link #headAsync}, but blocks briefly. The result may be one that another caller received
   * a moment ago.
   */
  public static Optional<QueueHead> head(SessionServices client, ResourceId resource) {
    return await(client, headAsync(client, resource), HEAD_TIMEOUT);
  }

  /** Like {@link #head}, but never returns a result that was read before this call. */
  public static Optional<QueueHead> freshHead(SessionServices client, ResourceId resource) {
    return await(client, freshHeadAsync(client, resource), HEAD_TIMEOUT);
  }

  /** Like {@link #headAsync}, but never returns a result that was read before this call. */
  public static CompletableFuture<Optional<QueueHead>> freshHeadAsync(
      SessionServices client, ResourceId resource) {
    Object unsharedKey = new Object();
    return readHead(client, resource, unsharedKey);
  }

  /** Reads the whole queue. Blocks for at most one command timeout. */
  public static Optional<LockView> view(SessionServices client, ResourceId resource) {
    if (client.closed()) {
      return Optional.empty();
    }
    EngineContext context = client.context();
    return await(
        client,
        client
            .errorDetailLimiters()
            .views()
            .read(resource, context.scheduler(), () -> context.store().inspect(resource)),
        context.store().commandTimeout());
  }

  private static CompletableFuture<Optional<QueueHead>> readHead(
      SessionServices client, ResourceId resource, Object sharingKey) {
    EngineContext context = client.context();
    return client
        .errorDetailLimiters()
        .heads()
        .read(sharingKey, context.scheduler(), () -> context.store().inspectHead(resource));
  }

  private static <T> Optional<T> await(
      SessionServices client, CompletableFuture<Optional<T>> read, Duration limit) {
    return Blocking.await(read, limit.toNanos(), client.context().time())
        ? Futures.resultOf(read)
        : Optional.empty();
  }
}
