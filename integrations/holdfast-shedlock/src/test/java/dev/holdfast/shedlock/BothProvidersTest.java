package dev.holdfast.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/**
 * Runs ShedLock's provider tests on a provider that also acquires the lock of ShedLock's JDBC
 * provider.
 */
@Tag("slow")
class BothProvidersTest extends ProviderContract {

  private static final ShedLockDatabase DATABASE = new ShedLockDatabase();

  BothProvidersTest() {
    super(DATABASE.uri());
  }

  @AfterAll
  static void stop() {
    DATABASE.close();
  }

  @Override
  protected HoldfastLockProvider getLockProvider() {
    return super.getLockProvider().alsoLocking(DATABASE.oldProvider());
  }

  @Override
  protected void assertLocked(String name) {
    super.assertLocked(name);
    assertThat(DATABASE.oldLockRemaining(name)).isPositive();
  }

  @Override
  protected void assertUnlocked(String name) {
    super.assertUnlocked(name);
    await().until(() -> DATABASE.oldLockRemaining(name).isZero());
  }
}
