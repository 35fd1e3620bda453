package dev.holdfast.spring.starter.getlock;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the {@link ShapesContract} on a database whose default is REPEATABLE READ. */
@Tag("slow")
class GetLockMysqlTest {

  @Nested
  class Jpa extends JpaShapesContract {
    Jpa() {
      super(Database.MYSQL);
    }
  }

  @Nested
  class Mybatis extends ShapesContract {
    Mybatis() {
      super(Database.MYSQL, Access.MYBATIS);
    }
  }
}
