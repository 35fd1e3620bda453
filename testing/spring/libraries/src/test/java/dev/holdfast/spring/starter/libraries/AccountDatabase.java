package dev.holdfast.spring.starter.libraries;

import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.server.DatabaseReplica;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** A new database of accounts, as seen through connections that no application uses. */
final class AccountDatabase {

  private static final AtomicLong IDS = new AtomicLong();

  final String name = "bank" + IDS.incrementAndGet();
  final JdbcTemplate jdbc;
  private final DatabaseServer server;
  private final RawDatabase raw;
  private final List<String> tables;

  /** Spreads the accounts over these tables by the remainder of their id. */
  AccountDatabase(DatabaseServer server, String... tables) {
    this.server = server;
    this.tables = List.of(tables);
    raw = DatabaseReplica.createDatabase(server, name);
    jdbc = SuiteServers.connect(url());
    for (String table : tables) {
      jdbc.execute("CREATE TABLE " + table + " (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
    }
  }

  String user() {
    return server.program() == POSTGRESQL ? "holdfast" : DatabaseReplica.USER;
  }

  String url() {
    return raw.url();
  }

  String url(DatabaseServer on) {
    return raw.onPort(on.port()).url();
  }

  private String vendor() {
    return server.program().name().toLowerCase(Locale.ROOT);
  }

  void migrate(String script) {
    new ResourceDatabasePopulator(new ClassPathResource(script.replace("{vendor}", vendor())))
        .execute(jdbc.getDataSource());
  }

  long openAccount(long balance) {
    long id = IDS.incrementAndGet();
    jdbc.update("INSERT INTO " + table(id) + " VALUES (?, ?)", id, balance);
    return id;
  }

  long balance(long id) {
    return jdbc.queryForObject(
        "SELECT balance FROM " + table(id) + " WHERE id = ?", Long.class, id);
  }

  /** Deletes all guard rows, as if they had not changed for a week. */
  void pruneGuardTable() throws SQLException {
    JdbcGuard.create().prune(jdbc.getDataSource(), Duration.ofDays(7));
    jdbc.update("UPDATE holdfast_guard_seen SET seen_at = 0");
    assertThat(JdbcGuard.create().prune(jdbc.getDataSource(), Duration.ofDays(7))).isPositive();
  }

  private String table(long id) {
    return tables.get((int) (id % tables.size()));
  }

  boolean hasRowWaiter() {
    return raw.hasRowWaiter();
  }
}
