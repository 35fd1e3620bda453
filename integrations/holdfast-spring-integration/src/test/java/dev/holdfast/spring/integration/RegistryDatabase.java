package dev.holdfast.spring.integration;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.testing.migration.MigrationDatabase;
import java.time.Duration;
import java.util.Objects;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.util.UUIDConverter;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A PostgreSQL server with the tables of Holdfast and of Spring Integration. */
final class RegistryDatabase extends MigrationDatabase<LockClient> {

  private final HikariDataSource pool = new HikariDataSource();
  final JdbcTemplate sql;

  RegistryDatabase() {
    super("int_lock", LockClient::connect, client -> client.shutdown(Duration.ZERO));
    pool.setJdbcUrl(jdbcUrl());
    sql = new JdbcTemplate(pool);
    new ResourceDatabasePopulator(
            new ClassPathResource("org/springframework/integration/jdbc/schema-postgresql.sql"))
        .execute(pool);
  }

  /**
   * A new Spring Integration registry with default settings, which simulates a separate process.
   */
  JdbcLockRegistry oldRegistry() {
    DefaultLockRepository repository = new DefaultLockRepository(pool);
    repository.setTransactionManager(new JdbcTransactionManager(pool));
    repository.afterPropertiesSet();
    repository.afterSingletonsInstantiated();
    return new JdbcLockRegistry(repository);
  }

  /** Whether Spring Integration's table has a row for the key. */
  boolean hasOldLock(String key) {
    return !sql.queryForList("SELECT 1 FROM int_lock WHERE lock_key = ?", rowKey(key)).isEmpty();
  }

  /** The time until the row expires. Needs the table of Spring Integration 7. */
  Duration oldLockRemaining(String key) {
    Long millis =
        sql.queryForObject(
            "SELECT extract(epoch FROM expired_after - timezone('utc', now())) * 1000"
                + " FROM int_lock WHERE lock_key = ?",
            Long.class,
            rowKey(key));
    return Duration.ofMillis(Objects.requireNonNull(millis));
  }

  /** Deletes the row, as Spring Integration may do once it has expired. */
  void expireOldLock(String key) {
    sql.update("DELETE FROM int_lock WHERE lock_key = ?", rowKey(key));
  }

  private static String rowKey(String key) {
    return UUIDConverter.getUUID(key).toString();
  }

  @Override
  public void close() {
    pool.close();
    super.close();
  }
}
