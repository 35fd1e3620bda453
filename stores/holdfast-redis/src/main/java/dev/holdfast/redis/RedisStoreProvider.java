package dev.holdfast.redis;

import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.util.Set;

/**
 * Stores locks in Redis 6.2 or later, or in Valkey: on a single server, on the primary that
 * Sentinel reports, or in a Cluster.
 *
 * <p>Addresses: {@code redis://user:password@host:port/database}, {@code
 * redis-sentinel://user:password@host1:port1,host2:port2/master} and {@code
 * redis-cluster://user:password@host1:port1,host2:port2}. For TLS, write {@code rediss} instead of
 * {@code redis}.
 *
 * <p>Options: {@code ttl} (of the session), {@code longestTtl} (the session TTL for which a crash
 * can pause grants, default 30s or the longest in use; 0s for no pause), {@code local} (true or
 * false: whether a first start pauses only briefly, by default on a loopback address), {@code
 * minReplicas} and {@code minReplicasTimeout} (replicas that must confirm a grant), {@code timeout}
 * (per command, default 2s), {@code connectTimeout} (per connection attempt, default 5s), {@code
 * prefix} (of all keys, default {@code hf}), {@code protocol} (auto or resp2), {@code db} (the
 * database, not in a Cluster), {@code eviction} (warn, refuse or ignore, for a server that may
 * evict held locks), {@code layout} ({@code native} for Holdfast's own keys, or {@code redisson} to
 * share locks with Redisson); for Sentinel {@code sentinelUser} and {@code sentinelPassword}; with
 * TLS {@code ca} (a PEM file with the issuers to trust), {@code cert} and {@code key} (PEM files of
 * the client), {@code verify} (full, ca or none).
 */
public final class RedisStoreProvider implements LockStoreProvider {

  /** For {@link java.util.ServiceLoader}. */
  public RedisStoreProvider() {}

  @Override
  public Set<String> schemes() {
    return Set.of(
        "redis", "rediss", "redis-sentinel", "rediss-sentinel", "redis-cluster", "rediss-cluster");
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext context) {
    return new RedisStore(RedisOptions.of(address, context), context);
  }
}
