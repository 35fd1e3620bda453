package dev.holdfast.spring.starter.getlock;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the {@link ShapesContract} with {@code fenced()} on each lock. */
@Tag("slow")
class FencedLockShapesTest {

  @Nested
  @Tag("full")
  class MysqlJpa extends Jpa {
    MysqlJpa() {
      super(Database.MYSQL);
    }
  }

  @Nested
  @Tag("full")
  class MysqlJdbc extends Sql {
    MysqlJdbc() {
      super(Database.MYSQL, Access.JDBC);
    }
  }

  @Nested
  class MysqlMybatis extends Sql {
    MysqlMybatis() {
      super(Database.MYSQL, Access.MYBATIS);
    }
  }

  @Nested
  class PostgresqlJpa extends Jpa {
    PostgresqlJpa() {
      super(Database.POSTGRESQL);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlJdbc extends Sql {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC);
    }
  }

  @Nested
  @Tag("full")
  class PostgresqlMybatis extends Sql {
    PostgresqlMybatis() {
      super(Database.POSTGRESQL, Access.MYBATIS);
    }
  }

  abstract static class Sql extends ShapesContract {
    Sql(Database database, Access access) {
      super(database, access);
    }

    @Override
    boolean isFenced() {
      return true;
    }
  }

  abstract static class Jpa extends JpaShapesContract {
    Jpa(Database database) {
      super(database);
    }

    @Override
    boolean isFenced() {
      return true;
    }
  }
}
