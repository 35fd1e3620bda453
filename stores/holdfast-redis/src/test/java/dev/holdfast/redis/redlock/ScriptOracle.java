package dev.holdfast.redis.redlock;

import dev.holdfast.redis.script.Script;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes the effect of the real Lua scripts on a Redis node, for the model checker {@link
 * TokenSearch}. A script's reply depends only on the lock key's value and the node's
 * <i>sequence</i> (its fencing counter), so each combination runs once on a real server and is then
 * cached.
 *
 * <p>A script that finds no counter, as after data loss, starts from the server's clock. The
 * model's small sequences are therefore offset to lie above any clock value, and a clock value maps
 * back to 1, the worst case.
 */
final class ScriptOracle implements AutoCloseable {

  private static final long SERVER_SEQUENCE_BASE = 8_000_000_000_000_000L;
  private static final String KEY = "n";
  private static final String COUNTER = "c";

  /** A faulty variant, which raises the counter regardless of the key's value. */
  private static final String RAISE_ANYWHERE =
      "if tonumber(redis.call('GET', KEYS[2]) or 0) < tonumber(ARGV[2]) then"
          + " redis.call('SET', KEYS[2], ARGV[2]) end return 'raised'";

  /** A faulty variant, which extends or restores the key without raising the counter. */
  private static final String EXTEND_WITHOUT_SEQUENCE =
      "local held = redis.call('GET', KEYS[1])"
          + " if held and held ~= ARGV[1] then return 'other' end"
          + " redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])"
          + " return held and 'extended' or 'restored'";

  /** A command to a node. */
  enum Kind {
    ACQUIRE,
    RAISE,
    RAISE_ANYWHERE,
    EXTEND,
    RESTORE,
    EXTEND_WITHOUT_SEQUENCE,
    RELEASE
  }

  /** A node's state: the lock key's value (empty if absent) and its counter (0 if absent). */
  record State(String holder, int sequence) {
    /**
     * Overridden because the search uses it in its state keys, and the generated method is too
     * slow.
     */
    @Override
    public String toString() {
      return holder + "/" + sequence;
    }
  }

  /** A command with its arguments. */
  record Command(Kind kind, String value, int sequence) {
    @Override
    public String toString() {
      return kind + " " + value + "/" + sequence;
    }
  }

  /** The first word of the reply, the sequence in it, and the node's new state. */
  record CommandResult(String reply, int sequence, State after) {}

  private record Case(State before, Command command) {}

  private final RedisServer server = RedisServer.start();
  private final RawRedis redis = server.raw();
  private final Map<Case, CommandResult> cache = new HashMap<>();

  CommandResult run(State before, Command command) {
    return cache.computeIfAbsent(new Case(before, command), this::execute);
  }

  private CommandResult execute(Case input) {
    redis.command("DEL", KEY, COUNTER);
    if (!input.before().holder().isEmpty()) {
      redis.command("SET", KEY, input.before().holder(), "PX", "100000");
    }
    if (input.before().sequence() > 0) {
      redis.command("SET", COUNTER, toServerSequence(input.before().sequence()));
    }
    String[] reply = eval(input.command()).split(" ", -1);
    Object holder = redis.command("GET", KEY);
    Object sequence = redis.command("GET", COUNTER);
    State after =
        new State(
            holder == null ? "" : holder.toString(),
            sequence == null ? 0 : toModelSequence(sequence.toString()));
    int granted = reply[0].equals("granted") ? toModelSequence(reply[1]) : 0;
    return new CommandResult(reply[0], granted, after);
  }

  private String eval(Command command) {
    String sequence = toServerSequence(command.sequence());
    return switch (command.kind()) {
      case ACQUIRE -> eval(script("take-plain"), 2, command.value(), "100000");
      case RAISE -> eval(script("raise-plain"), 2, command.value(), sequence);
      case RAISE_ANYWHERE -> eval(RAISE_ANYWHERE, 2, command.value(), sequence);
      case EXTEND -> eval(script("extend-plain"), 2, command.value(), "100000", sequence, "0");
      case RESTORE -> eval(script("extend-plain"), 2, command.value(), "100000", sequence, "1");
      case EXTEND_WITHOUT_SEQUENCE -> eval(EXTEND_WITHOUT_SEQUENCE, 2, command.value(), "100000");
      case RELEASE -> eval(script("free-plain"), 1, command.value());
    };
  }

  private String eval(String text, int keys, String... arguments) {
    List<String> parts = new ArrayList<>(List.of("EVAL", text, Integer.toString(keys), KEY));
    if (keys == 2) {
      parts.add(COUNTER);
    }
    parts.addAll(List.of(arguments));
    return String.valueOf(redis.command(parts.toArray(String[]::new)));
  }

  private static String script(String name) {
    return Script.PLAIN.stream()
        .filter(script -> script.toString().contains(name))
        .findFirst()
        .orElseThrow()
        .text();
  }

  private static String toServerSequence(int sequence) {
    return Long.toString(SERVER_SEQUENCE_BASE + sequence);
  }

  private static int toModelSequence(String sequence) {
    return (int) Math.max(1, Long.parseLong(sequence) - SERVER_SEQUENCE_BASE);
  }

  @Override
  public void close() {
    redis.close();
    server.close();
  }
}
