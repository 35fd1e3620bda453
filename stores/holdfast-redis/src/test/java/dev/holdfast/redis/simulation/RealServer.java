package dev.holdfast.redis.simulation;

import dev.holdfast.redis.script.Script;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A real Redis that executes each command while virtual time stands still. Its keys expire in real
 * time, so a simulation cannot rely on any expiry.
 */
final class RealServer extends SimulatedServer {

  private static final String END_OF_MESSAGES = "simulation:end";

  /**
   * The 30 s TTL that tests configure. {@link #evaluate} replaces any argument with this value by
   * one hour, so that no key expires however slowly the simulation runs.
   */
  private static final String TTL_MILLIS = "30000";

  private final RawRedis redis;

  /** Connects to the server and deletes all its data. */
  RealServer(RedisServer server) {
    redis = server.raw();
    redis.command("HELLO", "3");
    redis.command("FLUSHALL");
    Script.ALL.forEach(script -> redis.command("SCRIPT", "LOAD", script.text()));
    onSubscriptionChanged(END_OF_MESSAGES, true);
  }

  @Override
  Object evaluate(Script script, List<String> keys, List<String> arguments) {
    List<String> args = new ArrayList<>(List.of("EVALSHA", script.digest(), "" + keys.size()));
    args.addAll(keys);
    arguments.forEach(argument -> args.add(argument.equals(TTL_MILLIS) ? "3600000" : argument));
    redis.send(args.toArray(String[]::new));
    redis.send("PUBLISH", END_OF_MESSAGES, "");
    Object reply = Objects.requireNonNull(redis.receive());
    redis.receive();
    for (List<?> push = nextPush(); !push.get(1).equals(END_OF_MESSAGES); push = nextPush()) {
      publish((String) push.get(1), (String) push.get(2));
    }
    return reply;
  }

  private List<?> nextPush() {
    return redis.awaitPush(Duration.ofSeconds(30)).orElseThrow();
  }

  @Override
  void onSubscriptionChanged(String channel, boolean subscribed) {
    redis.send(subscribed ? "SUBSCRIBE" : "UNSUBSCRIBE", channel);
    nextPush();
  }

  void command(String... args) {
    redis.command(args);
  }

  /** Reports one connected replica, which is only simulated; see {@link Route#replicaLag}. */
  @Override
  String info() {
    return """
    run_id:real
    master_replid:data
    uptime_in_seconds:3600
    server_time_usec:1700000000000000
    slave0:ip=127.0.0.1,port=1,state=online,lag=0
    """;
  }

  @Override
  public void close() {
    redis.close();
  }
}
