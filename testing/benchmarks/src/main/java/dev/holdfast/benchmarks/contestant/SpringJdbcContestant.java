package dev.holdfast.benchmarks.contestant;

import com.zaxxer.hikari.HikariDataSource;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.support.JdbcTransactionManager;

/**
 * Spring Integration's JDBC lock registry with its defaults, on a default pool of 10 connections. A
 * waiter retries every 100 ms.
 */
final class SpringJdbcContestant implements Contestant {

  private final HikariDataSource pool = new HikariDataSource();
  private final JdbcLockRegistry registry;

  SpringJdbcContestant(String jdbcUrl) {
    pool.setJdbcUrl(jdbcUrl);
    DefaultLockRepository repository = new DefaultLockRepository(pool);
    repository.setTransactionManager(new JdbcTransactionManager(pool));
    repository.afterPropertiesSet();
    repository.afterSingletonsInstantiated();
    registry = new JdbcLockRegistry(repository);
  }

  @Override
  public BenchLock lock(String name) {
    return new JdkLockAdapter(registry.obtain(name));
  }

  @Override
  public void close() {
    pool.close();
  }
}
