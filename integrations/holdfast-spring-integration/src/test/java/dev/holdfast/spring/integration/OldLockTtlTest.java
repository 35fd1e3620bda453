package dev.holdfast.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.support.locks.DistributedLock;

/** Tests that the TTLs of Spring Integration 7 reach the old registry. */
class OldLockTtlTest {

  private static final Duration DEFAULT_TTL = JdbcLockRegistry.DEFAULT_TTL;
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void oldLock_getsEachTtl_andOtherwiseHasItsDefault() throws Exception {
    try (RegistryDatabase database = new RegistryDatabase()) {
      HoldfastLockRegistry both =
          new HoldfastLockRegistry(database.connect(), "app").alsoLocking(database.oldRegistry());

      assertThat(both.obtain("default").tryLock()).isTrue();
      assertThat(database.oldLockRemaining("default")).isLessThanOrEqualTo(DEFAULT_TTL);

      DistributedLock lock = (DistributedLock) both.obtain("timed");
      assertThat(lock.tryLock(Duration.ZERO, HOUR)).isTrue();
      assertThat(database.oldLockRemaining("timed")).isBetween(HOUR.minusMinutes(5), HOUR);

      assertThat(lock.tryLock(Duration.ZERO, HOUR.multipliedBy(2))).isTrue();
      assertThat(database.oldLockRemaining("timed")).isGreaterThan(HOUR);

      both.renewLock("timed", HOUR.multipliedBy(3));
      assertThat(database.oldLockRemaining("timed")).isGreaterThan(HOUR.multipliedBy(2));
    }
  }
}
