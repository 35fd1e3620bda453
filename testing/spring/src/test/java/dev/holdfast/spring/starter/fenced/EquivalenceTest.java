package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

class EquivalenceTest {

  @Nested
  @Tag("full")
  class H2Jdbc extends EquivalenceContract {
    H2Jdbc() {
      super(Database.H2, Access.JDBC, false);
    }
  }

  @Nested
  @SearchOnly
  class H2Jpa extends EquivalenceContract {
    H2Jpa() {
      super(Database.H2, Access.JPA, false);
    }
  }

  @Nested
  @SearchOnly
  class PostgresqlJdbc extends EquivalenceContract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC, false);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlJdbcWithoutBeans extends EquivalenceContract {
    PostgresqlJdbcWithoutBeans() {
      super(Database.POSTGRESQL, Access.JDBC, true);
    }
  }

  @Nested
  @SearchOnly
  class PostgresqlMybatis extends EquivalenceContract {
    PostgresqlMybatis() {
      super(Database.POSTGRESQL, Access.MYBATIS, false);
    }
  }

  @Nested
  @SearchOnly
  class PostgresqlMybatisWithoutBeans extends EquivalenceContract {
    PostgresqlMybatisWithoutBeans() {
      super(Database.POSTGRESQL, Access.MYBATIS, true);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJpa extends EquivalenceContract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, Access.JPA, false);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlJpaWithoutBeans extends EquivalenceContract {
    PostgresqlJpaWithoutBeans() {
      super(Database.POSTGRESQL, Access.JPA, true);
    }
  }

  @Nested
  @SearchOnly
  class MariadbJdbc extends EquivalenceContract {
    MariadbJdbc() {
      super(Database.MARIADB, Access.JDBC, false);
    }
  }

  @Nested
  @Tag("full")
  class MariadbMybatis extends EquivalenceContract {
    MariadbMybatis() {
      super(Database.MARIADB, Access.MYBATIS, false);
    }
  }

  @Nested
  @SearchOnly
  class MariadbJpa extends EquivalenceContract {
    MariadbJpa() {
      super(Database.MARIADB, Access.JPA, false);
    }
  }

  @Nested
  @SearchOnly
  class MysqlJdbc extends EquivalenceContract {
    MysqlJdbc() {
      super(Database.MYSQL, Access.JDBC, false);
    }
  }

  @Nested
  @SearchOnly
  class MysqlMybatis extends EquivalenceContract {
    MysqlMybatis() {
      super(Database.MYSQL, Access.MYBATIS, false);
    }
  }

  @Nested
  @Tag("full")
  class MysqlJpa extends EquivalenceContract {
    MysqlJpa() {
      super(Database.MYSQL, Access.JPA, false);
    }
  }
}
