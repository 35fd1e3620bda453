package dev.holdfast.spring.starter.getlock;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the {@link ShapesContract} on a database whose default is READ COMMITTED. */
@Tag("slow")
class GetLockPostgresqlTest {

  @Nested
  class Jpa extends JpaShapesContract {
    Jpa() {
      super(Database.POSTGRESQL);
    }
  }

  @Nested
  class Mybatis extends ShapesContract {
    Mybatis() {
      super(Database.POSTGRESQL, Access.MYBATIS);
    }
  }
}
