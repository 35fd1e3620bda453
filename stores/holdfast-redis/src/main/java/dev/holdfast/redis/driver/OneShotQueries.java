package dev.holdfast.redis.driver;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Runs single queries, each over its own connection, which is closed once the reply arrives. */
public final class OneShotQueries {

  private final RedisClient client;
  private final Dialer dialer;
  private final Scheduler scheduler;
  private final Duration timeout;

  /**
   * Does not connect yet.
   *
   * @param timeout the time allowed for each address of a server, including connecting
   */
  public OneShotQueries(RedisClient client, Dialer dialer, Scheduler scheduler, Duration timeout) {
    this.client = client;
    this.dialer = dialer;
    this.scheduler = scheduler;
    this.timeout = timeout;
  }

  /** Connects, runs the command and disconnects. */
  public <T> CompletionStage<T> query(
      Endpoint server,
      Dialer.Role role,
      Function<RedisAsyncCommands<String, String>, CompletionStage<T>> command) {
    return dialer.dial(server, role, timeout, uri -> query(uri, command), unusedReply -> {});
  }

  private <T> CompletionStage<T> query(
      RedisURI uri, Function<RedisAsyncCommands<String, String>, CompletionStage<T>> command) {
    CompletableFuture<T> reply = new CompletableFuture<>();
    Scheduler.Timer timeoutTimer =
        scheduler.schedule(
            () ->
                reply.completeExceptionally(
                    new ConnectionDownException(
                        "no answer from %s:%d in %s"
                            .formatted(uri.getHost(), uri.getPort(), DurationText.of(timeout)))),
            timeout.toNanos());
    CompletableFuture<?> _ =
        client
            .connectAsync(TextCodec.INSTANCE, uri)
            .toCompletableFuture()
            .whenComplete((connection, failure) -> {
              if (failure != null) {
                reply.completeExceptionally(failure);
              } else {
                query(connection, command, reply);
              }
            });
    return reply.whenComplete((done, failure) -> timeoutTimer.cancel());
  }

  private static <T> void query(
      StatefulRedisConnection<String, String> connection,
      Function<RedisAsyncCommands<String, String>, CompletionStage<T>> command,
      CompletableFuture<T> reply) {
    CompletableFuture<T> disconnected =
        reply.whenComplete((done, failure) -> disconnect(connection));
    if (disconnected.isDone()) {
      return;
    }
    command
        .apply(connection.async())
        .whenComplete((value, failure) -> {
          if (failure != null) {
            reply.completeExceptionally(failure);
          } else {
            reply.complete(value);
          }
        });
  }

  private static void disconnect(StatefulRedisConnection<String, String> connection) {
    CompletableFuture<Void> _ = LettuceDriver.close(connection);
  }
}
