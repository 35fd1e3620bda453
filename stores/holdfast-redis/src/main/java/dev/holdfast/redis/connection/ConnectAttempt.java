package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.topology.PrimaryLocator;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to connect a shard: locates its primary and connects to it, within a timeout.
 *
 * <p>A server that has stopped responding may still accept connections. The attempt therefore keeps
 * locating the primary, and fails early if another server has taken over.
 */
final class ConnectAttempt {

  private static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

  private final PrimaryLocator locator;
  private final int shard;
  private final StoreContext context;
  private final RedisErrors errors;
  private final CompletableFuture<ShardConnection> result = new CompletableFuture<>();

  // Translates failures. Replaced once the primary is located, so that messages name that server.
  // Written by a network thread, read by the timer thread.
  private volatile RedisErrors serverErrors;

  /** Creates the shard connection once the primary is known. */
  @FunctionalInterface
  interface ConnectionFactory {

    /** Connects to the server and verifies it. */
    CompletionStage<ShardConnection> connect(Endpoint server);
  }

  ConnectAttempt(PrimaryLocator locator, int shard, StoreContext context, RedisErrors errors) {
    this.locator = locator;
    this.shard = shard;
    this.context = context;
    this.errors = errors;
    this.serverErrors = errors;
  }

  /**
   * Starts the attempt. Completes with a usable connection, or with the cause of the failure.
   *
   * @param timeout how long the attempt may take
   * @param driverLoaded completes when the driver's classes are loaded; the timeout starts only
   *     then (see {@link Dialer#warmedUp})
   */
  CompletionStage<ShardConnection> start(
      Duration timeout, CompletionStage<Void> driverLoaded, ConnectionFactory factory) {
    locator
        .locate(shard)
        .whenComplete((server, failure) -> {
          if (failure != null) {
            result.completeExceptionally(failure);
          } else {
            connectTo(server, factory);
          }
        });
    driverLoaded.thenRun(() -> failAfter(timeout));
    return result;
  }

  private void failAfter(Duration timeout) {
    Scheduler.Timer timeoutTimer =
        context
            .timeouts()
            .schedule(
                () ->
                    result.completeExceptionally(
                        serverErrors.translate(errors.connectTimedOut(), "")),
                timeout.toNanos());
    var _ = result.whenComplete((connection, failure) -> timeoutTimer.cancel());
  }

  private void connectTo(Endpoint server, ConnectionFactory factory) {
    serverErrors = errors.forServer(server);
    // thenCompose turns an exception from the factory into an immediate failure instead of a
    // timeout.
    CompletableFuture.completedStage(server)
        .thenCompose(factory::connect)
        .whenComplete((connection, failure) -> {
          if (failure != null) {
            result.completeExceptionally(serverErrors.translate(failure, ""));
          } else if (!result.complete(connection)) {
            connection.fail(new ConnectionDownException("the connection attempt was abandoned"));
          }
        });
    if (locator.canFailOver()) {
      scheduleRecheck(server);
    }
  }

  private void scheduleRecheck(Endpoint server) {
    if (!result.isDone()) {
      Scheduler.Timer _ =
          context
              .scheduler()
              .schedule(() -> failIfPrimaryChanged(server), RECHECK_INTERVAL.toNanos());
    }
  }

  private void failIfPrimaryChanged(Endpoint server) {
    if (result.isDone()) {
      return;
    }
    locator
        .recheck(shard)
        .whenComplete((@Nullable Endpoint primary, @Nullable Throwable failure) -> {
          if (primary != null && !primary.equals(server)) {
            result.completeExceptionally(
                serverErrors.translate(
                    new ConnectionDownException("it did not respond and is no longer the primary"),
                    ""));
          } else {
            scheduleRecheck(server);
          }
        });
  }
}
