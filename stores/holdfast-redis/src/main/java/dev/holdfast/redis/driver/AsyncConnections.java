package dev.holdfast.redis.driver;

import io.lettuce.core.RedisChannelWriter;
import io.lettuce.core.RedisReactiveCommandsImpl;
import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.protocol.PushHandler;
import io.lettuce.core.pubsub.PubSubEndpoint;
import io.lettuce.core.pubsub.RedisPubSubReactiveCommandsImpl;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnectionImpl;
import io.lettuce.core.pubsub.api.reactive.RedisPubSubReactiveCommands;
import io.lettuce.core.pubsub.api.sync.RedisPubSubCommands;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Lettuce connections that build their synchronous and reactive APIs only on demand. Holdfast uses
 * neither, and the reflection behind them is a large part of a JVM's first connect.
 */
final class AsyncConnections {

  private AsyncConnections() {}

  /** A connection for commands. */
  static final class Commands<K, V> extends StatefulRedisConnectionImpl<K, V> {

    Commands(
        RedisChannelWriter writer, PushHandler pushes, RedisCodec<K, V> codec, Duration timeout) {
      super(writer, pushes, codec, timeout);
    }

    @Override
    protected @Nullable RedisCommands<K, V> newRedisSyncCommandsImpl() {
      return null;
    }

    @Override
    protected @Nullable RedisReactiveCommandsImpl<K, V> newRedisReactiveCommandsImpl() {
      return null;
    }

    @Override
    public RedisCommands<K, V> sync() {
      return super.newRedisSyncCommandsImpl();
    }

    @Override
    public RedisReactiveCommands<K, V> reactive() {
      return super.newRedisReactiveCommandsImpl();
    }
  }

  /** A connection that can also subscribe. */
  static final class PubSub<K, V> extends StatefulRedisPubSubConnectionImpl<K, V> {

    PubSub(
        PubSubEndpoint<K, V> endpoint,
        RedisChannelWriter writer,
        RedisCodec<K, V> codec,
        Duration timeout) {
      super(endpoint, writer, codec, timeout);
    }

    @Override
    protected @Nullable RedisPubSubCommands<K, V> newRedisSyncCommandsImpl() {
      return null;
    }

    @Override
    protected @Nullable RedisPubSubReactiveCommandsImpl<K, V> newRedisReactiveCommandsImpl() {
      return null;
    }

    @Override
    public RedisPubSubCommands<K, V> sync() {
      return super.newRedisSyncCommandsImpl();
    }

    @Override
    public RedisPubSubReactiveCommands<K, V> reactive() {
      return super.newRedisReactiveCommandsImpl();
    }
  }
}
