package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.GeneratedEquivalenceContract;

/** The generated programs of {@link Banks} on PostgreSQL. */
class GeneratedEquivalencePostgresqlTest extends GeneratedEquivalenceContract {

  GeneratedEquivalencePostgresqlTest() {
    super(Database.POSTGRESQL, new Banks());
  }
}
