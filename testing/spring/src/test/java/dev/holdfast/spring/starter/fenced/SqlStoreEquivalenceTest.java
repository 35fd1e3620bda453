package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link EquivalenceContract} with the locks in the application's database. */
class SqlStoreEquivalenceTest {

  @Nested
  @Tag("full")
  class PostgresqlJpa extends EquivalenceContract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, Access.JPA, false, Store.SQL);
    }
  }

  @Nested
  @Tag("slow")
  class PgBouncerJdbc extends EquivalenceContract {
    PgBouncerJdbc() {
      super(Database.PGBOUNCER, Access.JDBC, false, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MariadbJdbc extends EquivalenceContract {
    MariadbJdbc() {
      super(Database.MARIADB, Access.JDBC, false, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MysqlJdbc extends EquivalenceContract {
    MysqlJdbc() {
      super(Database.MYSQL, Access.JDBC, false, Store.SQL);
    }
  }
}
