package dev.holdfast.verification.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.test.TestLocks;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@link TestLocks#endMinimumHolds} on real stores. */
@Tag("full")
class EndMinimumHoldsTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @ParameterizedTest
  @CsvSource({
    "REDIS, layout=native",
    "REDIS, layout=redisson",
    "PLAIN_REDIS, ttl=30s",
    "POSTGRESQL, ttl=30s",
    "MARIADB, ttl=30s",
    "ETCD, ttl=30s",
    "ZOOKEEPER, ttl=30s"
  })
  void releasedLocksAreFreed_andALeaseInUseIsKept(Store store, String option) throws Exception {
    try (Store.Servers servers = store.start();
        LockClient locks = LockClient.connect(servers.uri(option));
        Lease running = locks.lock("running").atLeast(HOUR).acquire()) {
      try (LockClient other = LockClient.connect(servers.uri(option))) {
        other.lock("other").atLeast(HOUR).acquire().close();
      }
      locks.lock("own").atLeast(HOUR).acquire().close();

      TestLocks.endMinimumHolds(locks);

      locks.lock("own").acquire(Duration.ZERO).close();
      locks.lock("other").acquire(Duration.ZERO).close();
      assertThat(running.isHeld()).isTrue();
    }
  }
}
