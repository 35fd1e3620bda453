package dev.holdfast.verification.chaos.worker;

import dev.holdfast.testing.history.Primitive;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A worker's counters, and the text format in which it reports them. Thread-safe. */
public final class WorkerStats {

  /** Leases that the client reported lost. */
  public static final String LOST = "LOST";

  /** Leases that the client stored again after the store had lost them. */
  public static final String RECLAIMED = "RECLAIMED";

  /** Leases that were handed off between threads of one process. */
  public static final String HANDED_OFF = "HANDED_OFF";

  /** Leases that certainly came from the lock cache. They also count as {@link #HANDED_OFF}. */
  public static final String CACHE_HITS = "CACHE_HITS";

  /**
   * The counts at one moment.
   *
   * @param counts the counts by key. A key is one of the constants above, the name of a primitive,
   *     or the name of a fault. A primitive counts its completed critical sections. A fault counts
   *     the leases that were held throughout it and then released normally.
   */
  public record Snapshot(Map<String, Long> counts) {

    /** All counts are zero. */
    public static final Snapshot ZERO = new Snapshot(Map.of());

    /** Returns one count. */
    public long get(String key) {
      return counts.getOrDefault(key, 0L);
    }

    /** Returns the completed critical sections of all primitives. */
    public long leases() {
      return Stream.of(Primitive.values()).map(Primitive::name).mapToLong(this::get).sum();
    }

    /** Adds another worker's counts. */
    public Snapshot plus(Snapshot other) {
      Map<String, Long> sums = new HashMap<>(counts);
      other.counts.forEach((key, count) -> sums.merge(key, count, Long::sum));
      return new Snapshot(sums);
    }

    /** Parses {@link #toString}. */
    public static Snapshot parse(String text) {
      Map<String, Long> counts = new HashMap<>();
      String[] fields = text.split(" ", -1);
      for (int i = 0; i + 1 < fields.length; i += 2) {
        counts.put(fields[i], Long.parseLong(fields[i + 1]));
      }
      return new Snapshot(counts);
    }

    @Override
    public String toString() {
      return counts.entrySet().stream()
          .map(count -> count.getKey() + " " + count.getValue())
          .collect(Collectors.joining(" "));
    }
  }

  private final Map<String, Long> counts = new ConcurrentHashMap<>();

  WorkerStats() {}

  void count(String key) {
    counts.merge(key, 1L, Long::sum);
  }

  Snapshot snapshot() {
    return new Snapshot(Map.copyOf(counts));
  }
}
