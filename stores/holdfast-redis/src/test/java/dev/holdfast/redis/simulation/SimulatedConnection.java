package dev.holdfast.redis.simulation;

import dev.holdfast.redis.script.Script;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.pubsub.RedisPubSubListener;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.pubsub.api.async.RedisPubSubAsyncCommands;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated RESP3 connection. It implements, as a dynamic proxy, the parts of Lettuce's
 * interfaces that the stores use.
 */
// Proxies have no type arguments, and commands are compared by identity.
@SuppressWarnings({"unchecked", "CollectionUndefinedEquality"})
final class SimulatedConnection implements InvocationHandler {

  private static final int SHORT_MESSAGE_BYTES = 50;
  private static final Map<String, Script> SCRIPTS = new HashMap<>();

  static {
    for (Script script : Script.ALL) {
      SCRIPTS.put(script.digest(), script);
      SCRIPTS.put(script.text(), script);
    }
  }

  final SimulatedServer server;

  private final Route route;
  private final Pipe toServer;
  private final Pipe toClient;
  private final Set<CompletableFuture<?>> inFlight = new LinkedHashSet<>();
  private final List<RedisPubSubListener<String, String>> messageListeners = new ArrayList<>();
  private final List<RedisConnectionStateListener> stateListeners = new ArrayList<>();
  private boolean open = true;

  SimulatedConnection(Route route) {
    this.server = route.server;
    this.route = route;
    this.toServer = new Pipe(route);
    this.toClient = new Pipe(route);
  }

  StatefulRedisPubSubConnection<String, String> asLettuceConnection() {
    return proxy(StatefulRedisPubSubConnection.class);
  }

  private <T> T proxy(Class<T> type) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) {
    // Only a closing client calls from another thread; see RedisSimulation.close.
    synchronized (route.time) {
      return call(method, arguments);
    }
  }

  private @Nullable Object call(Method method, Object[] arguments) {
    return switch (method.getName()) {
      case "async" -> proxy(RedisPubSubAsyncCommands.class);
      case "isOpen" -> open;
      case "addListener" -> addListener(arguments[0]);
      case "dispatch" -> evaluate((AsyncCommand<String, String, Object>) arguments[0]);
      case "subscribe" -> subscribe(((Object[]) arguments[0])[0].toString(), true);
      case "unsubscribe" -> subscribe(((Object[]) arguments[0])[0].toString(), false);
      case "info" -> send(command(), SHORT_MESSAGE_BYTES, this::info);
      case "waitForReplication" -> awaitReplica((Long) arguments[1]);
      case "closeAsync" -> {
        close();
        yield CompletableFuture.completedFuture(null);
      }
      default -> throw new UnsupportedOperationException(method.toString());
    };
  }

  private @Nullable Object addListener(Object listener) {
    if (listener instanceof RedisConnectionStateListener state) {
      stateListeners.add(state);
    } else {
      messageListeners.add((RedisPubSubListener<String, String>) listener);
    }
    return null;
  }

  private Object evaluate(AsyncCommand<String, String, Object> command) {
    ByteBuf buffer = Unpooled.buffer();
    command.encode(buffer);
    byte[] bytes = ByteBufUtil.getBytes(buffer);
    // After the RESP array header, lines alternate between an argument's length and its value.
    String[] lines = new String(bytes, StandardCharsets.UTF_8).split("\r\n", -1);
    List<String> args = IntStream.range(1, lines.length / 2).mapToObj(i -> lines[2 * i]).toList();
    Script script = SCRIPTS.get(args.get(1));
    int firstArgument = 3 + Integer.parseInt(args.get(2));
    return send(
        command,
        bytes.length,
        () ->
            args.get(0).equals("EVALSHA") && route.random.nextDouble() < route.noScriptRate
                ? new RedisNoScriptException("NOSCRIPT No matching script")
                : run(
                    script,
                    args.subList(3, firstArgument),
                    args.subList(firstArgument, args.size())));
  }

  private Object run(Script script, List<String> keys, List<String> arguments) {
    return route.execute(
        script.file(),
        () ->
            route.releasedScripts != null
                ? server.evaluateAsReleased(route.releasedScripts, script, keys, arguments)
                : server.evaluate(script, keys, arguments));
  }

  private Object info() {
    return route.execute("INFO", () -> route.rewriteInfo.apply(server.info()));
  }

  private Object subscribe(String channel, boolean subscribing) {
    return send(
        command(),
        SHORT_MESSAGE_BYTES,
        () -> {
          if (subscribing && open) {
            server.subscribe(channel, this);
          } else {
            server.unsubscribe(channel, this);
          }
          return null;
        });
  }

  private Object awaitReplica(long timeoutMillis) {
    long lagNanos = (long) (route.random.nextDouble() * route.replicaLag.toNanos());
    long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    AsyncCommand<String, String, Object> command = command();
    Runnable acknowledge =
        () ->
            send(
                command,
                SHORT_MESSAGE_BYTES,
                () -> route.execute("WAIT", () -> lagNanos <= timeoutNanos ? 1L : 0L));
    var _ = route.time.schedule(acknowledge, Math.min(lagNanos, timeoutNanos));
    return command;
  }

  private static AsyncCommand<String, String, Object> command() {
    Command<?, ?, ?> placeholder =
        new Command<>(CommandType.PING, new StatusOutput<>(StringCodec.UTF8));
    return new AsyncCommand<>((Command<String, String, Object>) placeholder);
  }

  private Object send(
      CompletableFuture<Object> command, int bytes, Supplier<@Nullable Object> execution) {
    if (!open) {
      command.completeExceptionally(new RedisException("Connection closed"));
      return command;
    }
    inFlight.add(command);
    route.commandsSent++;
    route.peakInFlight = Math.max(route.peakInFlight, inFlight.size());
    toServer.send(
        bytes,
        () -> {
          if (server.isRunning()) {
            reply(command, execution.get());
          }
        });
    return command;
  }

  private void reply(CompletableFuture<Object> command, @Nullable Object reply) {
    if (!server.isRunning()) {
      return;
    }
    if (open && route.random.nextDouble() < route.disconnectRate) {
      route.cut(Duration.ZERO);
    }
    receive(() -> {
      inFlight.remove(command);
      if (reply instanceof RedisException error) {
        command.completeExceptionally(error);
      } else {
        command.complete(reply);
      }
    });
  }

  void push(String channel, String message) {
    receive(() -> {
      messageListeners.forEach(listener -> listener.message(channel, message));
      route.onMessage.accept(message);
    });
  }

  private void receive(Runnable delivery) {
    if (open) {
      toClient.send(SHORT_MESSAGE_BYTES, delivery);
    }
  }

  /** Drops pending replies. Commands in flight may still reach the server. */
  void close() {
    if (!open) {
      return;
    }
    open = false;
    route.connections.remove(this);
    server.disconnect(this);
    toClient.dropAll();
    if (route.random.nextBoolean()) {
      toServer.dropAll();
    }
    stateListeners.forEach(
        listener -> listener.onRedisDisconnected((RedisChannelHandler<?, ?>) null));
    RedisException closed = new RedisException("Connection closed");
    List.copyOf(inFlight).forEach(command -> command.completeExceptionally(closed));
  }
}
