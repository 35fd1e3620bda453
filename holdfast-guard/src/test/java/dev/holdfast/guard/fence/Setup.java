package dev.holdfast.guard.fence;

import dev.holdfast.guard.jdbc.GuardDatabase;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;

/** A database, and the rows that a commit checks there: the guard row, the lock's own, or both. */
enum Setup {
  H2(Database.H2, Store.MEMORY),
  POSTGRESQL(Database.POSTGRESQL, Store.MEMORY),
  MARIADB(Database.MARIADB, Store.MEMORY),
  POSTGRESQL_LOCK_ROW(Database.POSTGRESQL, Store.SQL),
  MARIADB_LOCK_ROW(Database.MARIADB, Store.SQL),
  POSTGRESQL_BOTH_ROWS(Database.POSTGRESQL, Store.SQL_WITH_GUARD_TABLE);

  final Database product;
  final Store store;

  Setup(Database product, Store store) {
    this.product = product;
    this.store = store;
  }

  /** Returns its JDBC URL. */
  String createSchema() {
    String name = GuardDatabase.uniqueName("ledger");
    return switch (product) {
      case H2 -> "jdbc:h2:mem:" + name;
      case MARIADB -> FullMariadb.create(name);
      default -> product.create();
    };
  }
}
