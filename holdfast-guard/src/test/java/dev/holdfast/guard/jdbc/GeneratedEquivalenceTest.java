package dev.holdfast.guard.jdbc;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.GeneratedEquivalenceContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The generated programs that run through {@link FencedDatabase}. */
class GeneratedEquivalenceTest {

  @Nested
  class Postgresql extends GeneratedEquivalenceContract {
    Postgresql() {
      super(Database.POSTGRESQL, new PlainBanks());
    }
  }

  @Nested
  class Mariadb extends GeneratedEquivalenceContract {
    Mariadb() {
      super(Database.MARIADB, new PlainBanks());
    }
  }

  @Nested
  @Tag("full")
  class Mysql extends GeneratedEquivalenceContract {
    Mysql() {
      super(Database.MYSQL, new PlainBanks());
    }
  }
}
