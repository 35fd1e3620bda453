package dev.holdfast.redis.driver;

import io.lettuce.core.ConnectionBuilder;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.push.PushMessage;
import io.lettuce.core.output.VoidOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.lettuce.core.protocol.RedisCommand;
import io.lettuce.core.pubsub.PubSubCommandHandler;
import io.lettuce.core.pubsub.PubSubEndpoint;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.pubsub.api.async.RedisPubSubAsyncCommands;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Pub/sub over RESP3. Works around two limitations of Lettuce 6.3:
 *
 * <ul>
 *   <li>It has no sharded pub/sub. Ordinary pub/sub is no substitute, since it would miss what
 *       other clients send with {@code SPUBLISH}.
 *   <li>Version 6.3.0 rejects other commands after a {@code SUBSCRIBE}, although only RESP2 has
 *       that restriction.
 * </ul>
 */
public final class LettucePubSub {

  /** Whether this version of Lettuce supports sharded pub/sub itself. */
  private static final boolean HAS_SHARDED_PUB_SUB =
      Arrays.stream(CommandType.values()).anyMatch(it -> it.name().equals("SSUBSCRIBE"));

  /**
   * The subscription commands, under names that Lettuce does not know. It recognizes a command by
   * its {@code name()}, so it applies none of its own pub/sub handling to these.
   */
  private enum Keyword implements ProtocolKeyword {
    ADD("SUBSCRIBE"),
    ADD_SHARDED("SSUBSCRIBE"),
    REMOVE_SHARDED("SUNSUBSCRIBE");

    private final String command;

    Keyword(String command) {
      this.command = command;
    }

    @Override
    public byte[] getBytes() {
      return command.getBytes(StandardCharsets.US_ASCII);
    }
  }

  private LettucePubSub() {}

  /** Sends {@code SUBSCRIBE} on a connection that also carries other commands. */
  public static RedisFuture<Void> subscribe(
      RedisPubSubAsyncCommands<String, String> commands, String channel) {
    return HAS_SHARDED_PUB_SUB ? commands.subscribe(channel) : send(commands, Keyword.ADD, channel);
  }

  /** Sends {@code SSUBSCRIBE}. */
  public static RedisFuture<Void> subscribeSharded(
      RedisPubSubAsyncCommands<String, String> commands, String channel) {
    return HAS_SHARDED_PUB_SUB
        ? commands.ssubscribe(channel)
        : send(commands, Keyword.ADD_SHARDED, channel);
  }

  /** Sends {@code SUNSUBSCRIBE}. */
  public static RedisFuture<Void> unsubscribeSharded(
      RedisPubSubAsyncCommands<String, String> commands, String channel) {
    return HAS_SHARDED_PUB_SUB
        ? commands.sunsubscribe(channel)
        : send(commands, Keyword.REMOVE_SHARDED, channel);
  }

  private static RedisFuture<Void> send(
      RedisPubSubAsyncCommands<String, String> commands, Keyword keyword, String channel) {
    return commands.dispatch(
        keyword, new VoidOutput<>(), new CommandArgs<>(TextCodec.INSTANCE).addKey(channel));
  }

  /**
   * Registers callbacks, which run on the connection's event loop.
   *
   * @param onMessage receives the channel and the text of each sharded message
   * @param onUnsubscribed receives each channel whose subscription the client or the server ended
   */
  public static void listenSharded(
      StatefulRedisPubSubConnection<String, String> connection,
      BiConsumer<String, String> onMessage,
      Consumer<String> onUnsubscribed) {
    if (HAS_SHARDED_PUB_SUB) {
      connection.addListener(
          new RedisPubSubAdapter<>() {
            @Override
            public void smessage(String channel, String message) {
              onMessage.accept(channel, message);
            }

            @Override
            public void sunsubscribed(String channel, long count) {
              onUnsubscribed.accept(channel);
            }
          });
      return;
    }
    connection.addListener((PushMessage push) -> {
      if (push.getType().equals("smessage")) {
        List<Object> content = push.getContent(TextCodec.INSTANCE::decodeValue);
        onMessage.accept((String) content.get(1), (String) content.get(2));
      } else if (push.getType().equals("sunsubscribe")) {
        onUnsubscribed.accept((String) push.getContent(TextCodec.INSTANCE::decodeValue).get(1));
      }
    });
  }

  /** Prepares a connection that is about to be opened with {@link TextCodec}. */
  @SuppressWarnings("unchecked") // That codec has string keys and values.
  static void prepare(ConnectionBuilder builder) {
    if (!HAS_SHARDED_PUB_SUB && builder.endpoint() instanceof PubSubEndpoint<?, ?> endpoint) {
      builder.commandHandler(() -> new Handler(builder, (PubSubEndpoint<String, String>) endpoint));
    }
  }

  /**
   * Completes the {@link Keyword} commands. The server confirms them with a push message instead of
   * a reply, so Lettuce 6.3 would wrongly complete them with the next command's reply. Runs on the
   * event loop.
   */
  private static final class Handler extends PubSubCommandHandler<String, String> {

    Handler(ConnectionBuilder builder, PubSubEndpoint<String, String> endpoint) {
      super(builder.clientOptions(), builder.clientResources(), TextCodec.INSTANCE, endpoint);
    }

    @Override
    protected void notifyPushListeners(PushMessage push) {
      RedisCommand<?, ?, ?> oldest = getStack().peek();
      if (oldest != null
          && oldest.getType() instanceof Keyword keyword
          && keyword.command.equalsIgnoreCase(push.getType())) {
        getStack().remove().complete();
      }
      super.notifyPushListeners(push);
    }
  }
}
