package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.GeneratedEquivalenceContract;

/** The generated programs of {@link Banks} on MySQL. */
class GeneratedEquivalenceMysqlTest extends GeneratedEquivalenceContract {

  GeneratedEquivalenceMysqlTest() {
    super(Database.MYSQL, new Banks());
  }
}
