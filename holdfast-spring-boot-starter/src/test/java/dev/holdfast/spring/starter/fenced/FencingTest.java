package dev.holdfast.spring.starter.fenced;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

class FencingTest {

  @Nested
  class H2Jdbc extends FencingContract {
    H2Jdbc() {
      super(Database.H2, false);
    }
  }

  @Nested
  @Tag("slow")
  class H2Jpa extends FencingContract {
    H2Jpa() {
      super(Database.H2, true);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJdbc extends FencingContract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, false);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJpa extends FencingContract {
    PostgresqlJpa() {
      super(Database.POSTGRESQL, true);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJdbc extends FencingContract {
    MariadbJdbc() {
      super(Database.MARIADB, false);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJpa extends FencingContract {
    MariadbJpa() {
      super(Database.MARIADB, true);
    }
  }
}
