package dev.holdfast.redis.driver;

import dev.holdfast.store.support.Futures;
import io.lettuce.core.ConnectionBuilder;
import io.lettuce.core.ConnectionFuture;
import io.lettuce.core.protocol.RedisHandshakeHandler;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the reason why the handshake of one connection failed. Lettuce looks for it in the
 * channel's pipeline, from the thread that connects. If that thread is delayed until the channel
 * has closed, it reports a missing handler instead. A wrong password would then look like an
 * outage, and a server without RESP3 would not be tried with RESP2.
 */
final class HandshakeFailure {

  private static final AttributeKey<HandshakeFailure> KEY =
      AttributeKey.valueOf(HandshakeFailure.class.getName());

  // Written by the channel's event loop, before Netty clears the pipeline.
  private volatile @Nullable Throwable cause;

  private HandshakeFailure() {}

  /** Runs a connection attempt, and restores the reason for its failure if Lettuce lost it. */
  static <T> ConnectionFuture<T> reportedBy(
      ConnectionBuilder builder, Supplier<ConnectionFuture<T>> connect) {
    HandshakeFailure handshake = new HandshakeFailure();
    builder.bootstrap().attr(KEY, handshake);
    return connect
        .get()
        .thenCompose((connection, failure) -> {
          if (failure == null) {
            return CompletableFuture.completedFuture(connection);
          }
          Throwable cause = handshake.cause;
          boolean handlerMissing = Futures.cause(failure) instanceof IllegalStateException;
          return CompletableFuture.failedFuture(handlerMissing && cause != null ? cause : failure);
        });
  }

  /** Call this when Lettuce has built the channel's pipeline, before the channel connects. */
  static void observe(Channel channel) {
    HandshakeFailure handshake = channel.attr(KEY).get();
    RedisHandshakeHandler handler = channel.pipeline().get(RedisHandshakeHandler.class);
    if (handshake != null && handler != null) {
      handler.channelInitialized().whenComplete((done, failure) -> handshake.cause = failure);
    }
  }
}
