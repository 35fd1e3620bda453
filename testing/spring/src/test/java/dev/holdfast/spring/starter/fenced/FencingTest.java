package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

class FencingTest {

  @Nested
  class H2Jdbc extends FencingContract {
    H2Jdbc() {
      super(Database.H2, Access.JDBC, false);
    }
  }

  @Nested
  @SearchOnly
  class H2JpaWithoutBeans extends FencingContract {
    H2JpaWithoutBeans() {
      super(Database.H2, Access.JPA, true);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJdbcWithoutBeans extends FencingContract {
    PostgresqlJdbcWithoutBeans() {
      super(Database.POSTGRESQL, Access.JDBC, true);
    }
  }

  @Nested
  @SearchOnly
  class PostgresqlJdbc extends FencingContract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC, false);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJpa extends FencingContract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, Access.JPA, false);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbMybatis extends FencingContract {
    MariadbMybatis() {
      super(Database.MARIADB, Access.MYBATIS, false);
    }
  }

  @Nested
  @SearchOnly
  class MariadbJpa extends FencingContract {
    MariadbJpa() {
      super(Database.MARIADB, Access.JPA, false);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJpaWithoutBeans extends FencingContract {
    MariadbJpaWithoutBeans() {
      super(Database.MARIADB, Access.JPA, true);
    }
  }

  @Nested
  @Tag("full")
  class MysqlJdbc extends FencingContract {
    MysqlJdbc() {
      super(Database.MYSQL, Access.JDBC, false);
    }
  }

  @Nested
  @Tag("slow")
  class MysqlJpa extends FencingContract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA, false);
    }
  }
}
