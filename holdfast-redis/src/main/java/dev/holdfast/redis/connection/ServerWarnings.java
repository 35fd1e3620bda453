package dev.holdfast.redis.connection;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The unsafe settings of the server that each shard last connected to, so that a failover replaces
 * them. Updated by network threads; read by any thread.
 */
final class ServerWarnings {

  private static final Logger LOGGER = System.getLogger(ServerWarnings.class.getName());

  // Guarded by this.
  private final Map<Integer, List<String>> byShard = new TreeMap<>();

  /** Logs only what is new, and so nothing on an ordinary reconnect. */
  void update(int shard, List<String> warnings) {
    List<String> added = new ArrayList<>(warnings);
    synchronized (this) {
      added.removeAll(current());
      byShard.put(shard, warnings);
    }
    added.forEach(warning -> LOGGER.log(Level.WARNING, "{0}", warning));
  }

  synchronized List<String> current() {
    return byShard.values().stream().flatMap(List::stream).distinct().toList();
  }
}
