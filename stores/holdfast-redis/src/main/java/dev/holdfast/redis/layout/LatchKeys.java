package dev.holdfast.redis.layout;

/**
 * The {@code KEYS} arguments of the Lua scripts for one count-down latch.
 *
 * @param shard the keys of its shard
 * @param name the latch's name
 */
public record LatchKeys(ShardKeys shard, String name) {

  /** The keys of the scripts that may change the latch or its waiters. */
  public String[] forUpdate() {
    return new String[] {
      shard.sessions(), shard.latch(name), shard.countDowns(name), shard.latchWaiters(name)
    };
  }

  /** The keys of the script that reads the latch within a session. */
  public String[] forInspection() {
    return new String[] {shard.sessions(), shard.latch(name), shard.countDowns(name)};
  }

  /** The keys of the script that reads the latch without a session. */
  public String[] forReading() {
    return new String[] {shard.latch(name), shard.countDowns(name)};
  }

  /** The keys of the script that cancels an await. */
  public String[] forCancelAwait() {
    return new String[] {shard.sessions(), shard.latchWaiters(name)};
  }
}
