package dev.holdfast.redis.connection;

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

/** One call of a script, in each form in which it can be sent. */
final class ScriptCall<T> {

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

  /** A script that answers a line. */
  static ScriptCall<String> line(Script script, String[] keys, String[] arguments) {
    return new ScriptCall<>(script, () -> new ValueOutput<>(TextCodec.INSTANCE), keys, arguments);
  }

  /** A script that answers a list. */
  static ScriptCall<List<String>> list(Script script, String[] keys, String[] arguments) {
    return new ScriptCall<>(
        script, () -> new ValueListOutput<>(TextCodec.INSTANCE), keys, arguments);
  }

  RedisFuture<T> byDigest(StatefulRedisConnection<String, String> connection, boolean sharded) {
    return send(connection, CommandType.EVALSHA, script.form(sharded).digest());
  }

  RedisFuture<T> byText(StatefulRedisConnection<String, String> connection, boolean sharded) {
    return send(connection, CommandType.EVAL, script.form(sharded).text());
  }

  private RedisFuture<T> send(
      StatefulRedisConnection<String, String> connection, CommandType type, String scriptName) {
    AsyncCommand<String, String, T> call = command(type, scriptName);
    connection.dispatch(call);
    return call;
  }

  private AsyncCommand<String, String, T> command(CommandType type, String scriptName) {
    return new AsyncCommand<>(new EvalCommand<>(type, output.get(), scriptName, keys, arguments));
  }

  RedisFuture<T> askingByDigest(
      StatefulRedisConnection<String, String> connection, boolean sharded) {
    return asking(connection, CommandType.EVALSHA, script.form(sharded).digest());
  }

  RedisFuture<T> askingByText(StatefulRedisConnection<String, String> connection, boolean sharded) {
    return asking(connection, CommandType.EVAL, script.form(sharded).text());
  }

  /** The permission counts for the next command only, so that nothing may come in between. */
  private RedisFuture<T> asking(
      StatefulRedisConnection<String, String> connection, CommandType command, String scriptName) {
    AsyncCommand<String, String, String> permission =
        new AsyncCommand<>(
            new Command<>(CommandType.ASKING, new StatusOutput<>(TextCodec.INSTANCE)));
    AsyncCommand<String, String, T> call = command(command, scriptName);
    connection.dispatch(List.of(permission, call));
    return call;
  }

  /** Says which script has failed, and on which keys. */
  ScriptFailedException failed(Throwable cause) {
    return new ScriptFailedException(script, keys, cause);
  }
}
