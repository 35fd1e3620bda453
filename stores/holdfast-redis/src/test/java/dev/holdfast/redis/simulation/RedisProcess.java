package dev.holdfast.redis.simulation;

import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.simulation.VirtualRedis.Environment;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** One run of a Redis server, from its start or promotion until it is killed. */
final class RedisProcess extends SimulatedServer {

  private static final long ORIGIN_MICROS = 1_700_000_000_000_000L;

  /** Counts the processes of a simulation from 0. */
  final int number;

  /** Called before a script runs; it does not run if this kills the process. */
  Consumer<Script> beforeScript = script -> {};

  /** Called after a script has run, with a description of the call and its reply. */
  Consumer<String> trace = call -> {};

  /** Called after a client has opened a session. */
  Runnable onSessionOpened = () -> {};

  /** Called when a client has connected. */
  Runnable onConnection = () -> {};

  private final VirtualRedis redis;
  private final VirtualTime time;
  private final long startMicros;
  private boolean continuesReplication;
  private int replicationIds;
  private boolean running = true;

  /**
   * Starts a process. Only it and its predecessor may be running.
   *
   * @param continuesReplication true after a promotion, and possibly after loading a snapshot
   */
  RedisProcess(
      VirtualRedis redis,
      VirtualTime time,
      int number,
      String data,
      Duration uptime,
      boolean continuesReplication) {
    this.redis = redis;
    this.time = time;
    this.number = number;
    this.startMicros = clockMicros() - uptime.toNanos() / 1_000;
    this.continuesReplication = continuesReplication;
    redis.restore(database(), data);
  }

  static boolean opensSession(Script script) {
    return script.file().startsWith("open-session");
  }

  private int database() {
    return number % 2;
  }

  private long clockMicros() {
    return ORIGIN_MICROS + time.elapsedNanos() / 1_000;
  }

  @Override
  Object evaluate(Script script, List<String> keys, List<String> arguments) {
    beforeScript.accept(script);
    if (!running) {
      return "";
    }
    Environment environment = new Environment(database(), clockMicros(), channels());
    Object reply = redis.evaluate(environment, script, keys, arguments, this::publish);
    trace.accept(this + " " + script + " " + keys + " " + arguments + " -> " + reply);
    if (opensSession(script)) {
      onSessionOpened.run();
    }
    return reply;
  }

  @Override
  void onConnected() {
    onConnection.run();
  }

  @Override
  String info() {
    return String.join(
        "\n",
        "run_id:run" + number,
        "master_replid:data" + number + "x" + replicationIds,
        "second_repl_offset:" + (continuesReplication ? 4711 : -1),
        // Redis subtracts two times in whole seconds.
        "uptime_in_seconds:" + (clockMicros() / 1_000_000 - startMicros / 1_000_000),
        "server_time_usec:" + clockMicros());
  }

  /** Happens when the first replica attaches or the backlog is freed. No data is lost. */
  void changeReplicationId() {
    replicationIds++;
    continuesReplication = false;
  }

  String copyData() {
    return redis.dump(database());
  }

  @Override
  boolean isRunning() {
    return running;
  }

  void kill() {
    running = false;
  }

  @Override
  public String toString() {
    return "process-" + number;
  }
}
