package dev.holdfast.redis.layout;

import dev.holdfast.spi.ResourceKind;

/**
 * The Redis keys of one lock or semaphore, and the {@code KEYS} arguments of its Lua scripts. A
 * shared holder holds a read lock or semaphore permits.
 *
 * @param shard the keys of its shard
 * @param kind whether it is a lock or a semaphore
 * @param name its name
 */
public record LockKeys(ShardKeys shard, ResourceKind kind, String name) {

  /** The keys of the scripts that may change holders and queue. */
  public String[] forRequests() {
    return new String[] {shard.sessions(), record(), queue(), waiters(), holders()};
  }

  /** The keys of the scripts that use the holders but not the queue. */
  public String[] forHolders() {
    return new String[] {shard.sessions(), record(), waiters(), holders()};
  }

  /** The keys of the script that moves a request to a new session. */
  public String[] forSessionMove() {
    return new String[] {shard.sessions(), record(), queue(), waiters()};
  }

  /** The keys of {@link #forRequests}, plus the key of the client descriptions. */
  public String[] forInspection() {
    return new String[] {
      shard.sessions(), record(), queue(), waiters(), holders(), shard.descriptions()
    };
  }

  /**
   * The key of the resource's record: its main key, which stores a lock's exclusive holder or a
   * semaphore's permits.
   */
  public String record() {
    return shard.prefixes(kind).record() + name;
  }

  /** The key of the waiting requests, in arrival order. */
  public String queue() {
    return shard.prefixes(kind).queue() + name;
  }

  /** The key of the details of each waiter and shared holder. */
  public String waiters() {
    return shard.prefixes(kind).waiters() + name;
  }

  /** The key of the shared holders, sorted by expiry. */
  public String holders() {
    return shard.prefixes(kind).holders() + name;
  }
}
