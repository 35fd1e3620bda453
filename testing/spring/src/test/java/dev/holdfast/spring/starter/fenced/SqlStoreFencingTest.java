package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs {@link FencingContract} with the locks in the application's database. */
class SqlStoreFencingTest {

  @Nested
  @Tag("slow")
  class PostgresqlJdbc extends FencingContract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC, false, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlJpaWithGuardTable extends FencingContract {
    PostgresqlJpaWithGuardTable() {
      super(Database.POSTGRESQL, Access.JPA, false, Store.SQL_WITH_GUARD_TABLE);
    }
  }

  @Nested
  @Tag("slow")
  class PgBouncerJpa extends FencingContract {
    PgBouncerJpa() {
      super(Database.PGBOUNCER, Access.JPA, false, Store.SQL);
    }
  }

  @Nested
  @Tag("full")
  class MariadbJpa extends FencingContract {
    MariadbJpa() {
      super(Database.MARIADB, Access.JPA, false, Store.SQL);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJdbcWithGuardTable extends FencingContract {
    MariadbJdbcWithGuardTable() {
      super(Database.MARIADB, Access.JDBC, false, Store.SQL_WITH_GUARD_TABLE);
    }
  }

  @Nested
  @Tag("full")
  class MariadbJpaWithoutBeans extends FencingContract {
    MariadbJpaWithoutBeans() {
      super(Database.MARIADB, Access.JPA, true, Store.SQL);
    }
  }

  @Nested
  @Tag("slow")
  class MysqlJpa extends FencingContract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA, false, Store.SQL);
    }
  }
}
