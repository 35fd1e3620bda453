package dev.holdfast.guard.testing;

import static org.awaitility.Awaitility.await;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Cluster.Target;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/** A database of the same name on each server of a cluster. */
public final class Site implements AutoCloseable {
  public final Cluster cluster;
  public final Store store;
  public final String name = "t" + UUID.randomUUID().toString().replace("-", "");
  private final Map<Target, SingleConnectionDataSource> admins = new EnumMap<>(Target.class);
  private final Map<Target, AbstractBank> rivals = new EnumMap<>(Target.class);

  public Site(Cluster cluster, Store store) {
    this.cluster = cluster;
    this.store = store;
    for (Target target : Target.values()) {
      cluster.createDatabase(target, name);
      admins.put(target, new SingleConnectionDataSource(cluster.adminUrl(target, name), true));
      Database.jdbc(url(target))
          .execute((Connection connection) -> {
            createTables(target, connection);
            return true;
          });
    }
  }

  private void createTables(Target target, Connection connection) throws SQLException {
    JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
    jdbc.execute(AbstractBank.TABLE);
    Stream.concat(Program.ROWS.stream(), Stream.of(Program.CALLERS_ROW))
        .forEach(row -> jdbc.update("INSERT INTO account VALUES (?, 0)", row));
    jdbc.execute("CREATE TABLE heartbeat (id INT PRIMARY KEY, beat INT)");
    jdbc.execute("INSERT INTO heartbeat VALUES (1, 0)");
    if (cluster.isPostgresql()) {
      // It is not enabled, but names the tenant's setting as an application's policy would.
      jdbc.execute("CREATE POLICY tenant ON account USING (current_setting('app.tenant') <> '')");
    }
    if (store == Store.MEMORY || target == Target.TENANT) {
      JdbcGuard.create().createTable(connection);
    } else {
      String script = cluster.isPostgresql() ? "postgresql.sql" : "mysql.sql";
      ScriptUtils.executeSqlScript(
          connection, new ClassPathResource("dev/holdfast/jdbc/schema/" + script));
    }
  }

  public String url(Target target) {
    return cluster.url(target, name);
  }

  public JdbcTemplate admin(Target target) {
    return new JdbcTemplate(admins.get(target));
  }

  /** Each application has a memory store of its own, as the two sides of a failover do. */
  public String storeAddress() {
    return store == Store.MEMORY ? "memory://" + UUID.randomUUID() : url(Target.PRIMARY);
  }

  AbstractBank rival(Target target, Applications applications) {
    return rivals.computeIfAbsent(target, it -> applications.startRival(this, it));
  }

  public static Map<String, Integer> rows(JdbcTemplate jdbc) {
    Map<String, Integer> rows = new TreeMap<>();
    jdbc.query(
        "SELECT id, balance FROM account",
        (ResultSet row) -> {
          rows.put(row.getString(1), row.getInt(2));
        });
    return rows;
  }

  boolean hasLockWait(Target target) {
    String query =
        switch (cluster.program) {
          case POSTGRESQL -> "SELECT count(*) FROM pg_locks WHERE NOT granted";
          case MYSQL -> "SELECT count(*) FROM performance_schema.data_lock_waits";
          // MariaDB's table of lock waits is not refreshed while it is polled.
          case MARIADB ->
              "SELECT variable_value FROM information_schema.global_status"
                  + " WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS'";
        };
    return admin(target).queryForObject(query, Long.class) > 0;
  }

  public static ConditionFactory poll() {
    return await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(3))
        .atMost(Duration.ofSeconds(60));
  }

  @Override
  public void close() {
    rivals.values().forEach(AbstractBank::close);
    admins.values().forEach(SingleConnectionDataSource::destroy);
  }
}
