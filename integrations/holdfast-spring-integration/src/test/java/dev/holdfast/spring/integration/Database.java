package dev.holdfast.spring.integration;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.util.UUIDConverter;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A PostgreSQL server with the tables of Holdfast and of Spring Integration. */
final class Database implements AutoCloseable {

  private final DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  private final HikariDataSource pool = new HikariDataSource();
  private final List<LockClient> clients = new ArrayList<>();
  final JdbcTemplate sql;

  Database() {
    pool.setJdbcUrl(server.jdbcUrl());
    sql = new JdbcTemplate(pool);
    new ResourceDatabasePopulator(
            new ClassPathResource("org/springframework/integration/jdbc/schema-postgresql.sql"))
        .execute(pool);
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

  /** Spring Integration's registry with its defaults, as in a process of its own. */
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

  /** Runs an action during which Spring Integration's statements fail. */
  void withoutOldTable(Runnable action) {
    sql.execute("ALTER TABLE int_lock RENAME TO hidden");
    try {
      action.run();
    } finally {
      sql.execute("ALTER TABLE hidden RENAME TO int_lock");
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
