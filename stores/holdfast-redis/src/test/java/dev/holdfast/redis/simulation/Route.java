package dev.holdfast.redis.simulation;

import dev.holdfast.tck.time.VirtualTime;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The network between one client and one server, and its faults. */
public final class Route {

  /** Acts when a command reaches the server. */
  interface Interceptor {

    /** Answers with an error, without running the command. */
    Interceptor REJECT = command -> new RedisCommandExecutionException("ERR rejected by the test");

    /** Returns the reply. The server runs the command only if this calls it. */
    Object reply(Supplier<Object> command);
  }

  final VirtualTime time;
  final Random random;
  final List<SimulatedConnection> connections = new ArrayList<>();

  /** The server of each connection so far, in order. */
  final List<SimulatedServer> serversReached = new ArrayList<>();

  /** Where new connections lead. */
  SimulatedServer server;

  /** The maximum one-way latency; a message takes at least half of it. */
  Duration latency = Duration.ofMillis(1);

  /** The bandwidth of each connection, per direction. */
  long bytesPerSecond = Long.MAX_VALUE;

  /** The longest time that the replica takes to acknowledge a write. */
  Duration replicaLag = Duration.ZERO;

  /**
   * The probability of a {@code NOSCRIPT} reply. The client must then resend the script, which lets
   * later commands overtake it.
   */
  double noScriptRate;

  /** The probability that the connection drops between a command and its reply. */
  double disconnectRate;

  /** Called for each pub/sub message that reaches the client. */
  Consumer<String> onMessage = message -> {};

  /** The scripts that the client runs instead of today's, if any. */
  @Nullable ReleasedScripts releasedScripts;

  /** Changes the server's reply to {@code INFO}. */
  UnaryOperator<String> rewriteInfo = info -> info;

  /** Under Sentinel: whether the client reaches the sentinels, and they name this server. */
  Predicate<SimulatedServer> sentinelsName = named -> true;

  private final Map<String, Interceptor> interceptors = new LinkedHashMap<>();

  long commandsSent;
  int sentinelQueries;
  int peakInFlight;
  long stalledUntilNanos;
  private long downUntilNanos;

  Route(VirtualTime time, Random random, SimulatedServer server) {
    this.time = time;
    this.random = random;
    this.server = server;
  }

  public CompletionStage<StatefulRedisPubSubConnection<String, String>> connect() {
    var connected = new CompletableFuture<StatefulRedisPubSubConnection<String, String>>();
    Runnable handshake =
        () -> {
          if (!server.isRunning()
              || time.elapsedNanos() < Math.max(downUntilNanos, stalledUntilNanos)) {
            connected.completeExceptionally(new RedisConnectionException("Connection refused"));
          } else {
            SimulatedConnection connection = new SimulatedConnection(this);
            connections.add(connection);
            serversReached.add(server);
            server.onConnected();
            connected.complete(connection.asLettuceConnection());
          }
        };
    var _ = time.schedule(handshake, 2 * latencyNanos());
    return connected;
  }

  public String info() {
    return rewriteInfo.apply(server.info());
  }

  void reportOneReplica() {
    rewriteInfo = info -> info + "\nslave0:ip=127.0.0.1,port=1,state=online,lag=0";
  }

  /** Intercepts {@code WAIT}, {@code INFO}, or the scripts whose file name starts as given. */
  void intercept(String command, Interceptor interceptor) {
    interceptors.put(command, interceptor);
  }

  void interceptOnce(String command, Interceptor interceptor) {
    intercept(
        command,
        execution -> {
          interceptors.remove(command);
          return interceptor.reply(execution);
        });
  }

  /** Runs an action after the server's next execution of a command, before the reply leaves. */
  void afterNext(String command, Runnable action) {
    interceptOnce(
        command,
        execution -> {
          Object reply = execution.get();
          action.run();
          return reply;
        });
  }

  /** Stalls the route between the next execution of a command and its reply. */
  void delayNextReply(String command, Duration delay) {
    afterNext(command, () -> stall(delay));
  }

  Object execute(String command, Supplier<Object> execution) {
    for (String prefix : interceptors.keySet()) {
      if (command.startsWith(prefix)) {
        return interceptors.get(prefix).reply(execution);
      }
    }
    return execution.get();
  }

  long latencyNanos() {
    return (long) (latency.toNanos() * (1 + random.nextDouble()) / 2);
  }

  /** Closes the connections, and refuses new ones for a time. */
  void cut(Duration downtime) {
    downUntilNanos = time.elapsedNanos() + downtime.toNanos();
    List.copyOf(connections).forEach(SimulatedConnection::close);
  }

  /** Refuses new connections for at least this time. */
  void refuseConnections(Duration downtime) {
    downUntilNanos = Math.max(downUntilNanos, time.elapsedNanos() + downtime.toNanos());
  }

  /** Delivers nothing for a time, without closing anything. */
  void stall(Duration duration) {
    stalledUntilNanos = time.elapsedNanos() + duration.toNanos();
  }

  void heal() {
    interceptors.clear();
    latency = Duration.ofMillis(1);
    bytesPerSecond = Long.MAX_VALUE;
    replicaLag = Duration.ZERO;
    noScriptRate = 0;
    disconnectRate = 0;
  }
}
