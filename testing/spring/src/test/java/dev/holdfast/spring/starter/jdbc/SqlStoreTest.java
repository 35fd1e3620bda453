package dev.holdfast.spring.starter.jdbc;

import dev.holdfast.testing.server.DatabaseProgram;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the {@link SqlStoreContract} on each database. */
class SqlStoreTest {

  @Nested
  class Postgresql extends SqlStoreContract {
    Postgresql() {
      super(DatabaseProgram.POSTGRESQL);
    }
  }

  @Nested
  @Tag("slow")
  class Mariadb extends SqlStoreContract {
    Mariadb() {
      super(DatabaseProgram.MARIADB);
    }
  }

  @Nested
  @Tag("slow")
  class Mysql extends SqlStoreContract {
    Mysql() {
      super(DatabaseProgram.MYSQL);
    }
  }
}
