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

  /**
   * The replication stream that a process continues.
   *
   * @param replicationId that of the stream; empty for none
   * @param followed whether the process received part of it as a replica, and not just a snapshot
   */
  record Lineage(String replicationId, boolean followed) {
    static final Lineage NONE = new Lineage("", false);
  }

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

  /** Whether a replica acknowledges the stream, as it does once a second. */
  boolean hasReplica;

  /** Clients check the server only if it reports one. */
  String evictionPolicy = "";

  private final VirtualRedis redis;
  private final VirtualTime time;
  private final long startMicros;
  private Lineage lineage;
  private int replicationIds;
  private boolean running = true;

  /** Starts a process. Only it and its predecessor may be running. */
  RedisProcess(
      VirtualRedis redis,
      VirtualTime time,
      int number,
      String data,
      Duration uptime,
      Lineage lineage) {
    this.redis = redis;
    this.time = time;
    this.number = number;
    this.startMicros = clockMicros() - uptime.toNanos() / 1_000;
    this.lineage = lineage;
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
    return run(script, script.text(), keys, arguments);
  }

  @Override
  Object evaluateAsReleased(
      ReleasedScripts released, Script script, List<String> keys, List<String> arguments) {
    Object reply = run(script, released.textOf(script), keys, arguments);
    // Only that release's client understands its report of who has the option.
    return reply instanceof String text
        ? text.replaceFirst("^mixed ", "extended ").replaceFirst(" mixed$", "")
        : reply;
  }

  private Object run(Script script, String text, List<String> keys, List<String> arguments) {
    beforeScript.accept(script);
    if (!running) {
      return "";
    }
    Environment environment = new Environment(database(), clockMicros(), channels());
    Object reply = redis.evaluate(environment, text, keys, arguments, this::publish);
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
        "redis_version:7.0.0",
        "maxmemory:1000000",
        "maxmemory_policy:" + evictionPolicy,
        "run_id:run" + number,
        "master_replid:" + replicationId(),
        "master_replid2:" + lineage.replicationId(),
        "second_repl_offset:" + (lineage.equals(Lineage.NONE) ? -1 : 4711),
        "repl_backlog_active:1",
        // The stream grows by a byte in each microsecond.
        "master_repl_offset:" + clockMicros(),
        hasReplica
            ? "slave0:ip=127.0.0.1,port=2,state=online,offset="
                + clockMicros() / 1_000_000 * 1_000_000
            : "",
        "repl_backlog_first_byte_offset:" + (lineage.followed() ? 1 : 4711),
        // Redis subtracts two times in whole seconds.
        "uptime_in_seconds:" + (clockMicros() / 1_000_000 - startMicros / 1_000_000),
        "server_time_usec:" + clockMicros());
  }

  /** Happens when the first replica attaches or the backlog is freed. No data is lost. */
  void changeReplicationId() {
    replicationIds++;
    lineage = Lineage.NONE;
  }

  String replicationId() {
    return "data" + number + "x" + replicationIds;
  }

  void flush() {
    redis.restore(database(), VirtualRedis.NO_DATA);
  }

  void evict(String key) {
    Environment environment = new Environment(database(), clockMicros(), List.of());
    var _ =
        redis.evaluate(
            environment,
            "return redis.call('DEL', KEYS[1])",
            List.of(key),
            List.of(),
            this::publish);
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
