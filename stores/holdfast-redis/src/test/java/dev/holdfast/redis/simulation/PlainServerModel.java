package dev.holdfast.redis.simulation;

import dev.holdfast.redis.script.Script;
import dev.holdfast.tck.time.VirtualTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory model of the Lua scripts for single-key locks (the plain format, which Redlock also
 * uses), without support for minimum holds. Keys must expire in virtual time, which a real server
 * cannot do. {@link PlainServerModelTest} compares the model with a real server.
 */
final class PlainServerModel extends SimulatedServer {

  private record Entry(String value, long expiryMillis) {}

  private final String name;
  private final VirtualTime time;
  private final Map<String, Entry> keys = new HashMap<>();
  private final Map<String, Long> counters = new HashMap<>();
  private int restarts;
  private long startedMillis = -3_600_000;

  PlainServerModel(String name, VirtualTime time) {
    this.name = name;
    this.time = time;
  }

  @Override
  Object evaluate(Script script, List<String> keyNames, List<String> arguments) {
    String key = keyNames.get(0);
    Entry current = get(key);
    if (script.file().startsWith("look")) {
      return current == null
          ? "free"
          : "held "
              + millisLeft(current)
              + " "
              + counters.getOrDefault(key, 0L)
              + " "
              + current.value();
    }
    String value = arguments.get(0);
    if (script.file().startsWith("take")) {
      return acquire(key, current, value, Long.parseLong(arguments.get(1)));
    }
    if (current != null && !current.value().equals(value)) {
      return "other";
    }
    if (current == null && !(script.file().startsWith("extend") && arguments.get(3).equals("1"))) {
      return "none";
    }
    return switch (script.file()) {
      case "raise-plain-2.lua" -> raise(key, arguments.get(1));
      case "extend-plain-2.lua" -> extend(key, current, arguments);
      case "free-plain-1.lua" -> release(key);
      default -> throw new UnsupportedOperationException(script.file());
    };
  }

  private String acquire(String key, @Nullable Entry current, String value, long millis) {
    if (current != null) {
      String owner = current.value().startsWith("hf:") ? "ours" : "others";
      return "held " + owner + " " + millisLeft(current) + " " + current.value();
    }
    long micros = time.wallMillis() * 1000;
    long sequence = Math.max(counters.getOrDefault(key, 0L) + 1, micros - micros % 1_048_576);
    counters.put(key, sequence);
    set(key, value, millis);
    return "granted " + sequence;
  }

  private String raise(String key, String sequence) {
    counters.merge(key, Long.parseLong(sequence), Math::max);
    return "raised";
  }

  private String extend(String key, @Nullable Entry current, List<String> arguments) {
    long millis = Long.parseLong(arguments.get(1));
    raise(key, arguments.get(2));
    set(key, arguments.get(0), millis);
    if (current != null && millisLeft(current) - millis > 100) {
      publish("holdfast:free:" + key, "");
    }
    return current == null ? "restored" : "extended";
  }

  private String release(String key) {
    keys.remove(key);
    publish("holdfast:free:" + key, "");
    return "freed";
  }

  void set(String key, String value, long millis) {
    keys.put(key, new Entry(value, nowMillis() + millis));
  }

  void delete(String key) {
    keys.remove(key);
  }

  boolean has(String key) {
    return get(key) != null;
  }

  void setCounter(String key, long sequence) {
    counters.put(key, sequence);
  }

  private @Nullable Entry get(String key) {
    Entry current = keys.get(key);
    return current == null || millisLeft(current) < 0 ? null : current;
  }

  private long millisLeft(Entry current) {
    return current.expiryMillis() - nowMillis();
  }

  private long nowMillis() {
    return time.elapsedNanos() / 1_000_000;
  }

  /** Loses all data. The caller closes the connections. */
  void restart() {
    keys.clear();
    counters.clear();
    restarts++;
    startedMillis = nowMillis();
  }

  @Override
  String info() {
    return "run_id:%s-%d\nmaster_replid:data\nuptime_in_seconds:%d"
        .formatted(name, restarts, (nowMillis() - startedMillis) / 1000);
  }
}
