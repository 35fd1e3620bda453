package dev.holdfast.verification.load;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Named counts, which a child process sends as one line.
 *
 * @param values keyed by names without spaces
 */
public record Counts(Map<String, Long> values) {

  public Counts {
    values = Map.copyOf(values);
  }

  /** The inverse of {@link #toString}. */
  public static Counts parse(String line) {
    Map<String, Long> values = new TreeMap<>();
    for (String pair : line.split(" ", -1)) {
      if (!pair.isEmpty()) {
        int split = pair.lastIndexOf('=');
        values.put(pair.substring(0, split), Long.valueOf(pair.substring(split + 1)));
      }
    }
    return new Counts(values);
  }

  /** Returns zero for an unknown name. */
  public long get(String name) {
    return values.getOrDefault(name, 0L);
  }

  /** The same counts without one name. */
  public Counts without(String name) {
    Map<String, Long> others = new TreeMap<>(values);
    others.remove(name);
    return new Counts(others);
  }

  /**
   * Returns how much each count has risen since {@code earlier}, omitting rises within the
   * tolerance.
   */
  public Counts increaseOver(Counts earlier, long tolerance) {
    Map<String, Long> increases = new TreeMap<>();
    values.forEach((name, value) -> increases.put(name, value - earlier.get(name)));
    increases.values().removeIf(increase -> increase <= tolerance);
    return new Counts(increases);
  }

  @Override
  public String toString() {
    return new TreeMap<>(values)
        .entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
  }
}
