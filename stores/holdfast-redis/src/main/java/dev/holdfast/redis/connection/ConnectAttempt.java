package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.topology.PrimaryLocator;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to make a link: asks where the primary is, goes there, and looks whether what is
 * stored there is ours.
 *
 * <p>A server that has stopped answering can still take connections. So while the attempt lasts, it
 * asks again where the primary is, and fails early when that is another server by now; and in any
 * case when its time is over.
 */
final class ConnectAttempt {

  private static final Duration RECHECK_INTERVAL = Duration.ofMillis(500);

  private final PrimaryLocator locator;
  private final int shard;
  private final Scheduler scheduler;
  private final RedisErrors errors;
  private final CompletableFuture<ShardConnection> result = new CompletableFuture<>();

  // Names the server once that is known; written by the network, read by the timer.
  private volatile RedisErrors serverErrors;

  /** Makes the link once it is known where. */
  @FunctionalInterface
  interface ConnectionFactory {

    /** Makes it. */
    CompletionStage<ShardConnection> connect(Endpoint server);
  }

  ConnectAttempt(PrimaryLocator locator, int shard, Scheduler scheduler, RedisErrors errors) {
    this.locator = locator;
    this.shard = shard;
    this.scheduler = scheduler;
    this.errors = errors;
    this.serverErrors = errors;
  }

  /**
   * Begins; completes with a link that is up, or with the reason why there is none.
   *
   * @param timeout how long it may take
   * @param warmedUp when that time starts at the earliest: see {@link Dialer#warmedUp}
   */
  CompletionStage<ShardConnection> start(
      Duration timeout, CompletionStage<Void> warmedUp, ConnectionFactory factory) {
    locator
        .locate(shard)
        .whenComplete(
            (server, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else {
                connectTo(server, factory);
              }
            });
    warmedUp.thenRun(() -> failAfter(timeout));
    return result;
  }

  private void failAfter(Duration timeout) {
    Scheduler.Timer limit =
        scheduler.schedule(
            () ->
                result.completeExceptionally(serverErrors.translate(errors.connectTimedOut(), "")),
            timeout.toNanos());
    var unused = result.whenComplete((connection, failure) -> limit.cancel());
  }

  private void connectTo(Endpoint server, ConnectionFactory factory) {
    serverErrors = errors.forServer(server);
    // Composed, so that a maker that throws fails the attempt before it times out.
    CompletableFuture.completedStage(server)
        .thenCompose(factory::connect)
        .whenComplete(
            (connection, failure) -> {
              if (failure != null) {
                result.completeExceptionally(serverErrors.translate(failure, ""));
              } else if (!result.complete(connection)) {
                connection.fail(
                    new ConnectionDownException("the connection attempt was abandoned"));
              }
            });
    if (locator.canFailOver()) {
      scheduleRecheck(server);
    }
  }

  private void scheduleRecheck(Endpoint server) {
    if (!result.isDone()) {
      Scheduler.Timer unused =
          scheduler.schedule(() -> failIfPrimaryChanged(server), RECHECK_INTERVAL.toNanos());
    }
  }

  private void failIfPrimaryChanged(Endpoint server) {
    if (result.isDone()) {
      return;
    }
    locator
        .recheck(shard)
        .whenComplete(
            (@Nullable Endpoint primary, @Nullable Throwable failure) -> {
              if (primary != null && !primary.equals(server)) {
                result.completeExceptionally(
                    serverErrors.translate(
                        new ConnectionDownException(
                            "it did not respond and is no longer the primary"),
                        ""));
              } else {
                scheduleRecheck(server);
              }
            });
  }
}
