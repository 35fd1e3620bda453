package dev.holdfast.verification.scenario;

import dev.holdfast.redis.layout.ShardKeys;

/**
 * Finds keys and lock names in a given shard. On a Redis Cluster, Holdfast spreads lock names over
 * a fixed number of shards, each of which lives in one hash slot.
 */
public final class Shards {

  /** The number of shards. */
  public static final int COUNT = ShardKeys.shardCount(true);

  private Shards() {}

  /**
   * Returns a key in the given shard, for locating the shard's server.
   *
   * @param shard the shard's number
   * @return the key of the hash that stores the shard's sessions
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
