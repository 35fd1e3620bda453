package dev.holdfast.redis.driver;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreContext;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One connection of the driver, whose every call completes: with the answer, or when the connection
 * ends.
 *
 * <p>The order matters for calls that are made at the very moment of the end: first the lane is
 * marked, then the driver is closed, which fails whatever it has; a call looks at the mark after it
 * has been handed to the driver.
 */
public final class DriverChannel {

  private final StatefulRedisConnection<String, String> connection;
  private final SilenceDetector silenceDetector;
  private final Consumer<Throwable> onFailure;
  private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();

  /**
   * Takes over a connection.
   *
   * @param onFailure told what is wrong with the connection; ends it then
   */
  public DriverChannel(
      StatefulRedisConnection<String, String> connection,
      StoreContext context,
      Duration timeout,
      Consumer<Throwable> onFailure) {
    this.connection = connection;
    this.onFailure = onFailure;
    this.silenceDetector =
        new SilenceDetector(
            context.scheduler(),
            context.time(),
            timeout,
            () ->
                onFailure.accept(
                    new ConnectionDownException("no answer in " + DurationText.of(timeout))));
  }

  /** Takes the answer to a command, or why there is none. Only the first call of it counts. */
  @FunctionalInterface
  public interface ReplyHandler<T> {

    /** One of the two is there, and the other null. */
    void accept(@Nullable T value, @Nullable Throwable failure);

    /** Completes a future. */
    static <T> ReplyHandler<T> completing(CompletableFuture<T> future) {
      return (value, failure) -> {
        if (failure == null) {
          future.complete(value);
        } else {
          future.completeExceptionally(failure);
        }
      };
    }
  }

  /** Sends a command. */
  public <T> CompletableFuture<T> send(Supplier<RedisFuture<T>> command) {
    CompletableFuture<T> reply = new CompletableFuture<>();
    send(ReplyHandler.completing(reply), command, null);
    return reply;
  }

  /** Sends a command; if the server does not know the script, which then did nothing, its text. */
  public <T> void send(
      ReplyHandler<T> reply,
      Supplier<RedisFuture<T>> command,
      @Nullable Supplier<RedisFuture<T>> onNoScript) {
    Throwable causeBeforeSend = closeCause.get();
    if (causeBeforeSend != null) {
      reply.accept(null, causeBeforeSend);
      return;
    }
    silenceDetector.onSend();
    command
        .get()
        .whenComplete(
            (value, failure) -> {
              silenceDetector.onReply();
              if (failure == null) {
                reply.accept(value, null);
              } else if (failure instanceof RedisNoScriptException && onNoScript != null) {
                send(reply, onNoScript, null);
              } else {
                reply.accept(null, handleFailure(failure));
              }
            });
    Throwable causeAfterSend = closeCause.get();
    if (causeAfterSend != null) {
      reply.accept(null, causeAfterSend);
    }
  }

  /**
   * Looks at what came instead of an answer. Where it is not an error of the server, the next
   * answer could be given to the wrong command; and a replica can't serve us, but whoever has its
   * address after it may.
   */
  private Throwable handleFailure(Throwable failure) {
    if (failure instanceof RedisCommandExecutionException && !RedisErrors.isReplicaError(failure)) {
      return failure;
    }
    onFailure.accept(failure);
    Throwable cause = closeCause.get();
    return cause == null || failure instanceof RedisCommandExecutionException ? failure : cause;
  }

  /** The number of replies so far. */
  public long replyCount() {
    return silenceDetector.replyCount();
  }

  /** Whether it was ended. */
  public boolean isDown() {
    return closeCause.get() != null;
  }

  /** Marks the lane and closes its connection. Only the first call counts. */
  public CompletableFuture<Void> close(Throwable cause) {
    if (!closeCause.compareAndSet(null, cause)) {
      return CompletableFuture.completedFuture(null);
    }
    silenceDetector.stop();
    return LettuceDriver.close(connection);
  }
}
