package dev.holdfast.engine.request;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.engine.time.Blocking;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Read-only queries about holders, waiters and permits. */
public final class StoreQueries {

  private static final Duration SHORT = Duration.ofMillis(500);

  private StoreQueries() {}

  /** Blocks for at most two command timeouts. */
  public static LockView inspect(SessionServices client, ResourceId resource) {
    client.checkOpen(resource);
    return answer(client, resource, inspectAsync(client, resource));
  }

  /** Blocks like {@link #inspect}; empty if the permits are not set. */
  public static Optional<Permits> permits(SessionServices client, ResourceId semaphore) {
    client.checkOpen(semaphore);
    return answer(
        client,
        semaphore,
        RetryingQuery.run(client, () -> client.context().store().permits(semaphore)));
  }

  private static <T> T answer(
      SessionServices client, ResourceId resource, CompletableFuture<T> asked) {
    Duration limit = client.context().store().commandTimeout().multipliedBy(2);
    try {
      return await(client, asked, limit);
    } catch (HoldfastException failure) {
      throw Failures.forCaller(failure, resource);
    }
  }

  /** Blocks for a response. Throws only {@link HoldfastException}. */
  public static <T> T await(SessionServices client, CompletableFuture<T> call, Duration limit) {
    try {
      if (Blocking.await(call, limit.toNanos(), client.context().time())) {
        return call.join();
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

  /** Best effort, for error messages: empty unless the store responds quickly. */
  public static Optional<LockView> tryInspect(SessionServices client, ResourceId resource) {
    try {
      return Optional.of(await(client, inspectOnce(client, resource), SHORT));
    } catch (HoldfastException ignored) {
      // The caller reports its own failure, with less detail.
      return Optional.empty();
    }
  }

  public static CompletableFuture<LockView> inspectAsync(
      SessionServices client, ResourceId resource) {
    return RetryingQuery.run(client, () -> client.context().store().inspect(resource));
  }

  /** Does not retry, because it only adds detail to an error message. */
  public static CompletableFuture<LockView> inspectOnce(
      SessionServices client, ResourceId resource) {
    return client.context().store().inspect(resource).toCompletableFuture();
  }
}
