package dev.holdfast.benchmarks;

import java.util.Locale;

/** The lock store that a case runs on. */
public enum BenchStore {

  /** One redis-server without persistence. */
  REDIS("Redis"),

  /** Five independent redis-servers without persistence. */
  REDLOCK("Redlock"),

  /** One etcd, which syncs each write to disk as it does in production. */
  ETCD("etcd"),

  /** One ZooKeeper, which also syncs each write to disk, with ticks of 2 s. */
  ZOOKEEPER("ZooKeeper"),

  /** One PostgreSQL, which syncs each commit to disk. */
  POSTGRESQL("PostgreSQL"),

  /** One MariaDB, which syncs each commit to disk. */
  MARIADB("MariaDB");

  private final String title;

  BenchStore(String title) {
    this.title = title;
  }

  /** Returns the store with this name on the command line. */
  static BenchStore of(String name) {
    for (BenchStore store : values()) {
      if (store.name().toLowerCase(Locale.ROOT).equals(name)) {
        return store;
      }
    }
    throw new IllegalArgumentException("'" + name + "' is not a store");
  }

  public String title() {
    return title;
  }

  public boolean isSql() {
    return this == POSTGRESQL || this == MARIADB;
  }
}
