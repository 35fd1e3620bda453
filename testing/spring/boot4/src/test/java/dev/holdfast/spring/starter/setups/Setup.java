package dev.holdfast.spring.starter.setups;

import java.util.Locale;

/** One way to deploy the application, and what fenced calls must do there. */
record Setup(
    Topology topology, Pool pool, Wrapper wrapper, Access access, Store store, Expected expected) {

  enum Store {
    REDIS,
    /** The SQL store, in the application's database. */
    SQL
  }

  enum Expected {
    KEEPS_ALL_UPDATES,
    /** Startup or every call throws {@code LockedDeclarationException}, and nothing is written. */
    REFUSED_BEFORE_A_WRITE,
    /** Each call is either fenced or refused before a write. */
    FENCED_OR_REFUSED
  }

  /** Plain JDBC on HikariCP. */
  static Setup on(Topology topology, Store store) {
    return new Setup(
        topology, Pool.HIKARI, Wrapper.NONE, Access.JDBC, store, Expected.KEEPS_ALL_UPDATES);
  }

  Setup with(Pool other) {
    return new Setup(topology, other, wrapper, access, store, expected);
  }

  Setup with(Wrapper other) {
    return new Setup(topology, pool, other, access, store, expected);
  }

  Setup with(Access other) {
    return new Setup(topology, pool, wrapper, other, store, expected);
  }

  Setup expecting(Expected other) {
    return new Setup(topology, pool, wrapper, access, store, other);
  }

  /** Whether the SQL store can copy its settings from the application's data source. */
  boolean isCopiedByTheSqlStore() {
    return pool.isCopiedByTheSqlStore()
        && wrapper == Wrapper.NONE
        && topology.replica == Topology.Replica.NONE;
  }

  /** For example, {@code postgresql/druid/none/jdbc/redis}. */
  @Override
  public String toString() {
    return "%s/%s/%s/%s/%s"
        .formatted(topology, pool, wrapper, access, store)
        .toLowerCase(Locale.ROOT);
  }
}
