package dev.holdfast.verification.nightly;

import dev.holdfast.testing.server.DatabaseProgram;
import org.junit.jupiter.api.Tag;

/** Repeats the faults on PostgreSQL, where a wait for a row has no limit. */
@Tag("full")
class NightlyBillingOnPostgresqlTest extends NightlyBillingTest {

  @Override
  DatabaseProgram program() {
    return DatabaseProgram.POSTGRESQL;
  }
}
