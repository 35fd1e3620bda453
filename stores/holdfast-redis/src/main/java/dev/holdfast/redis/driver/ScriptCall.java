package dev.holdfast.redis.driver;

import dev.holdfast.redis.error.ScriptFailedException;
import dev.holdfast.redis.script.Script;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import java.util.List;
import java.util.function.Supplier;

/**
 * One call of a Lua script, which can be sent by digest ({@code EVALSHA}) or by text ({@code
 * EVAL}). The {@code sendAsking} methods precede it with {@code ASKING}, as a Cluster requires
 * after an {@code ASK} redirect.
 */
public final class ScriptCall<T> {

  private final Script script;
  private final Supplier<CommandOutput<String, String, T>> output;
  private final String[] keys;
  private final String[] arguments;

  private ScriptCall(
      Script script,
      Supplier<CommandOutput<String, String, T>> output,
      String[] keys,
      String[] arguments) {
    this.script = script;
    this.output = output;
    this.keys = keys;
    this.arguments = arguments;
  }

  public static ScriptCall<String> returningString(
      Script script, String[] keys, String[] arguments) {
    return new ScriptCall<>(script, () -> new ValueOutput<>(TextCodec.INSTANCE), keys, arguments);
  }

  public static ScriptCall<List<String>> returningList(
      Script script, String[] keys, String[] arguments) {
    return new ScriptCall<>(
        script, () -> new ValueListOutput<>(TextCodec.INSTANCE), keys, arguments);
  }

  public RedisFuture<T> sendByDigest(
      StatefulRedisConnection<String, String> connection, boolean shardedPubSub) {
    return send(connection, CommandType.EVALSHA, script.variant(shardedPubSub).digest());
  }

  public RedisFuture<T> sendByText(
      StatefulRedisConnection<String, String> connection, boolean shardedPubSub) {
    return send(connection, CommandType.EVAL, script.variant(shardedPubSub).text());
  }

  private RedisFuture<T> send(
      StatefulRedisConnection<String, String> connection, CommandType type, String digestOrText) {
    AsyncCommand<String, String, T> call = command(type, digestOrText);
    connection.dispatch(call);
    return call;
  }

  private AsyncCommand<String, String, T> command(CommandType type, String digestOrText) {
    return new AsyncCommand<>(new EvalCommand<>(type, output.get(), digestOrText, keys, arguments));
  }

  public RedisFuture<T> sendAskingByDigest(
      StatefulRedisConnection<String, String> connection, boolean shardedPubSub) {
    return sendAsking(connection, CommandType.EVALSHA, script.variant(shardedPubSub).digest());
  }

  public RedisFuture<T> sendAskingByText(
      StatefulRedisConnection<String, String> connection, boolean shardedPubSub) {
    return sendAsking(connection, CommandType.EVAL, script.variant(shardedPubSub).text());
  }

  /** {@code ASKING} applies only to the next command, so both are dispatched together. */
  private RedisFuture<T> sendAsking(
      StatefulRedisConnection<String, String> connection,
      CommandType command,
      String digestOrText) {
    AsyncCommand<String, String, String> asking =
        new AsyncCommand<>(
            new Command<>(CommandType.ASKING, new StatusOutput<>(TextCodec.INSTANCE)));
    AsyncCommand<String, String, T> call = command(command, digestOrText);
    connection.dispatch(List.of(asking, call));
    return call;
  }

  /** Wraps an error reply with the script and its keys. */
  public ScriptFailedException toException(Throwable cause) {
    return new ScriptFailedException(script, keys, cause);
  }
}
