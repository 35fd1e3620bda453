package dev.holdfast.demo.environment;

import dev.holdfast.demo.redis.RedisAddress;
import dev.holdfast.spi.StoreAddress;
import java.util.Set;

/** The kinds of a user's own store that demos can run on. */
public enum ExternalStore {
  /** A single Redis, which holds both the naive lock and Holdfast's. */
  REDIS,
  /** A SQL database. The naive lock consists of Redis commands, so it uses a temporary server. */
  SQL;

  private static final Set<String> SQL_SCHEMES =
      Set.of("postgresql", "postgres", "mariadb", "mysql");

  /**
   * Returns the kind of an address.
   *
   * @throws IllegalArgumentException if the address is malformed, or of another kind
   */
  public static ExternalStore of(String address) {
    if (SQL_SCHEMES.contains(StoreAddress.parse(address).scheme())) {
      return SQL;
    }
    RedisAddress.parse(address);
    return REDIS;
  }
}
