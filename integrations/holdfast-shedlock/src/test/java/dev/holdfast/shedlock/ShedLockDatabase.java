package dev.holdfast.shedlock;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.testing.migration.MigrationDatabase;
import java.time.Duration;
import java.util.Objects;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;

/** A PostgreSQL server with the tables of Holdfast and of ShedLock. */
final class ShedLockDatabase extends MigrationDatabase<LockClient> {

  private final HikariDataSource pool = new HikariDataSource();
  final JdbcTemplate sql;

  ShedLockDatabase() {
    super("shedlock", LockClient::connect, client -> client.shutdown(Duration.ZERO));
    pool.setJdbcUrl(jdbcUrl());
    sql = new JdbcTemplate(pool);
    sql.execute(
        "CREATE TABLE shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP NOT NULL,"
            + " locked_at TIMESTAMP NOT NULL, locked_by VARCHAR(255) NOT NULL)");
  }

  /** A new instance of ShedLock's provider, which uses the database's clock. */
  ExtensibleLockProvider oldProvider() {
    var builder = JdbcTemplateLockProvider.Configuration.builder().withJdbcTemplate(sql);
    try {
      // The method has different binary signatures in ShedLock 6 and 7.
      builder.getClass().getMethod("usingDbTime").invoke(builder);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
    return new JdbcTemplateLockProvider(builder.build());
  }

  /** How long ShedLock's table keeps a name locked; zero if it is free. */
  Duration oldLockRemaining(String name) {
    Long millis =
        sql.queryForObject(
            "SELECT greatest(0, max(extract(epoch FROM lock_until - timezone('utc', now())) * 1000))"
                + " FROM shedlock WHERE name = ?",
            Long.class,
            name);
    return Duration.ofMillis(Objects.requireNonNull(millis));
  }

  @Override
  public void close() {
    pool.close();
    super.close();
  }
}
