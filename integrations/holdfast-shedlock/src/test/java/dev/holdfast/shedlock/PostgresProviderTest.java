package dev.holdfast.shedlock;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/** Runs ShedLock's provider tests on the SQL store. */
@Tag("full")
class PostgresProviderTest extends ProviderContract {

  private static final ShedLockDatabase DATABASE = new ShedLockDatabase();

  PostgresProviderTest() {
    super(DATABASE.uri());
  }

  @AfterAll
  static void stop() {
    DATABASE.close();
  }
}
