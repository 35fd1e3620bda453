package dev.holdfast.verification.scenario;

import dev.holdfast.redis.layout.ShardKeys;

/** Finds keys and lock names in a given shard of a Cluster. */
public final class Shards {

  /** The number of shards. */
  public static final int COUNT = ShardKeys.shardCount(true);

  private Shards() {}

  /**
   * Returns a key that every shard has, for locating the shard's server.
   *
   * @param shard the shard's number
   * @return the key of its session table
   */
  public static String key(int shard) {
    return ShardKeys.inCluster("hf", shard).sessions();
  }

  /**
   * Finds a lock name that maps to a shard.
   *
   * @param prefix the start of the name
   * @param shard the shard's number
   * @return the name
   */
  public static String name(String prefix, int shard) {
    for (int i = 0; ; i++) {
      if (ShardKeys.shardOf(prefix + "-" + i, COUNT) == shard) {
        return prefix + "-" + i;
      }
    }
  }
}
