package dev.holdfast.shedlock;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;

/** A PostgreSQL server with the tables of Holdfast and of ShedLock. */
final class Database implements AutoCloseable {

  private final DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  private final HikariDataSource pool = new HikariDataSource();
  private final List<LockClient> clients = new ArrayList<>();
  final JdbcTemplate sql;

  Database() {
    pool.setJdbcUrl(server.jdbcUrl());
    sql = new JdbcTemplate(pool);
    sql.execute(
        "CREATE TABLE shedlock (name VARCHAR(64) PRIMARY KEY, lock_until TIMESTAMP NOT NULL,"
            + " locked_at TIMESTAMP NOT NULL, locked_by VARCHAR(255) NOT NULL)");
  }

  String uri() {
    return server.jdbcUrl() + "&createTables=true";
  }

  /** Connects a client, which stays open until {@link #closeClients}. */
  LockClient connect() {
    LockClient client = LockClient.connect(uri());
    clients.add(client);
    return client;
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

  /** Runs an action during which ShedLock's statements fail. */
  void withoutOldTable(Runnable action) {
    sql.execute("ALTER TABLE shedlock RENAME TO hidden");
    try {
      action.run();
    } finally {
      sql.execute("ALTER TABLE hidden RENAME TO shedlock");
    }
  }

  void closeClients() {
    clients.forEach(LockClient::close);
    clients.clear();
  }

  @Override
  public void close() {
    closeClients();
    pool.close();
    server.close();
  }
}
