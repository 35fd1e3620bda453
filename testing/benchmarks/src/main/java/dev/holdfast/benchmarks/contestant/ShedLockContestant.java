package dev.holdfast.benchmarks.contestant;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * ShedLock's JdbcTemplate provider with the database's clock, on a default pool of 10 connections.
 * ShedLock cannot wait for a lock, so a refused attempt is repeated.
 */
final class ShedLockContestant implements Contestant {

  private static final Duration LOCK_AT_MOST_FOR = Duration.ofSeconds(30);
  private static final long RETRY_MILLIS = 10;

  private final HikariDataSource pool = new HikariDataSource();
  private final LockProvider provider;

  ShedLockContestant(String jdbcUrl) {
    pool.setJdbcUrl(jdbcUrl);
    provider =
        new JdbcTemplateLockProvider(
            JdbcTemplateLockProvider.Configuration.builder()
                .withJdbcTemplate(new JdbcTemplate(pool))
                .usingDbTime()
                .build());
  }

  @Override
  public BenchLock lock(String name) {
    return new TwoCallLock() {
      private @Nullable SimpleLock held;

      @Override
      public void acquire() throws InterruptedException {
        held = retryUntilLocked(name);
      }

      @Override
      public void release() {
        Objects.requireNonNull(held, "not acquired").unlock();
      }
    };
  }

  private SimpleLock retryUntilLocked(String name) throws InterruptedException {
    while (true) {
      Optional<SimpleLock> lock =
          provider.lock(
              new LockConfiguration(ClockProvider.now(), name, LOCK_AT_MOST_FOR, Duration.ZERO));
      if (lock.isPresent()) {
        return lock.get();
      }
      Thread.sleep(RETRY_MILLIS);
    }
  }

  @Override
  public void close() {
    pool.close();
  }
}
