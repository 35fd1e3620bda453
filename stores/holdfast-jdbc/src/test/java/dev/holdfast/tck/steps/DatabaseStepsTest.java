package dev.holdfast.tck.steps;

import dev.holdfast.testing.server.DatabaseProgram;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Nested;

/** Failures and races at each step of an operation. */
class DatabaseStepsTest {

  @Nested
  class Postgres extends StoreStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedDatabase(DatabaseProgram.POSTGRESQL);
    }
  }

  @Nested
  class Mariadb extends StoreStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedDatabase(DatabaseProgram.MARIADB);
    }

    @Override
    Set<StepFault> failures() {
      return EnumSet.of(StepFault.REJECTION, StepFault.LOST_RESPONSE);
    }
  }
}
