package dev.holdfast.redis.connection;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Tracks warnings about the unsafe settings of each shard's current server. After a failover, the
 * new primary's warnings replace the old ones. Updated by network threads; read by any thread.
 */
final class ServerWarnings {

  private static final Logger LOGGER = System.getLogger(ServerWarnings.class.getName());

  // Copy-on-write: a published map is never modified.
  private final AtomicReference<Map<Integer, List<String>>> byShard =
      new AtomicReference<>(Map.of());

  /** Logs only new warnings, so an ordinary reconnect logs nothing. */
  void update(int shard, List<String> warnings) {
    Map<Integer, List<String>> before =
        byShard.getAndUpdate(current -> {
          Map<Integer, List<String>> next = new TreeMap<>(current);
          next.put(shard, warnings);
          return next;
        });
    for (String warning : warnings) {
      if (!distinct(before).contains(warning)) {
        LOGGER.log(Level.WARNING, "{0}", warning);
      }
    }
  }

  List<String> current() {
    return distinct(Objects.requireNonNull(byShard.get()));
  }

  private static List<String> distinct(Map<Integer, List<String>> warnings) {
    return warnings.values().stream().flatMap(List::stream).distinct().toList();
  }
}
