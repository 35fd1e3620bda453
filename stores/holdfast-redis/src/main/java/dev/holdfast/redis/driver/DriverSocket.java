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
 * One Lettuce connection on which every command completes, with a reply or with the cause of the
 * disconnect.
 *
 * <p>Thread-safe. A command can race with a disconnect. {@link #close} therefore first records the
 * cause and then closes the connection, which fails all pending commands. A sender checks for a
 * cause again after it has passed its command to Lettuce.
 */
public final class DriverSocket {

  private final StatefulRedisConnection<String, String> connection;
  private final SilenceDetector silenceDetector;
  private final Consumer<Throwable> onFailure;
  private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();

  /**
   * Wraps a connection.
   *
   * @param onFailure receives failures of the connection, and must then close this socket
   */
  public DriverSocket(
      StatefulRedisConnection<String, String> connection,
      StoreContext context,
      Duration timeout,
      Consumer<Throwable> onFailure) {
    this.connection = connection;
    this.onFailure = onFailure;
    this.silenceDetector =
        new SilenceDetector(
            context.timeouts(),
            context.time(),
            timeout,
            () ->
                onFailure.accept(
                    new ConnectionDownException("no answer in " + DurationText.of(timeout))));
  }

  /** Receives the reply to a command, or its failure. Only the first call has an effect. */
  @FunctionalInterface
  public interface ReplyHandler<T> {

    /** Receives a value, or a failure if that is not null. */
    void accept(@Nullable T value, @Nullable Throwable failure);

    /** Returns a handler that completes the future. */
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

  /** Sends a command, and the fallback if the server replies {@code NOSCRIPT}. */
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
    NettyThreadLocals.removeAfter(command)
        .whenComplete((value, failure) -> {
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
   * Fails the connection unless the failure is an ordinary error reply. After any other failure,
   * the next reply could be matched to the wrong command. An error saying that the server is a
   * replica also fails the connection, because a new connection to the same address may reach the
   * primary.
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

  /** Whether the socket has been closed. */
  public boolean isDown() {
    return closeCause.get() != null;
  }

  /** Records the cause and closes the connection. Only the first call has an effect. */
  public CompletableFuture<Void> close(Throwable cause) {
    if (!closeCause.compareAndSet(null, cause)) {
      return CompletableFuture.completedFuture(null);
    }
    silenceDetector.stop();
    return LettuceDriver.close(connection);
  }
}
