package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.GeneratedEquivalenceContract;

/** The generated programs of {@link Banks} on MariaDB. */
class GeneratedEquivalenceMariadbTest extends GeneratedEquivalenceContract {

  GeneratedEquivalenceMariadbTest() {
    super(Database.MARIADB, new Banks());
  }
}
