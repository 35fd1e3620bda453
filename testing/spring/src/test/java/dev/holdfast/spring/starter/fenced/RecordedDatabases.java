package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Cluster;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Program;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.WritableReplica;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The databases of a recording, and what other parties do to them. A later holder and replication
 * act on the recorded thread, and give up instead of waiting, so that each run has one order.
 */
final class RecordedDatabases implements AutoCloseable {

  enum Product {
    POSTGRESQL,
    MARIADB,
    MYSQL,
    H2,
    SQLITE;

    boolean isEmbedded() {
      return this == H2 || this == SQLITE;
    }
  }

  final Product product;
  final Store store;
  private final Function<Target, String> urls;
  private final Map<Target, SingleConnectionDataSource> admins = new EnumMap<>(Target.class);
  private final Map<String, String> replicated = new HashMap<>();

  private RecordedDatabases(
      Product product,
      Store store,
      Function<Target, String> urls,
      Function<Target, String> adminUrls) {
    this.product = product;
    this.store = store;
    this.urls = urls;
    for (Target target : Target.values()) {
      admins.put(target, new SingleConnectionDataSource(adminUrls.apply(target), true));
      admin(target)
          .execute(
              switch (product) {
                case POSTGRESQL -> "SET lock_timeout = 5";
                case MARIADB, MYSQL -> "SET innodb_lock_wait_timeout = 0";
                case H2 -> "SET LOCK_TIMEOUT 1";
                case SQLITE -> "PRAGMA busy_timeout = 0";
              });
    }
  }

  static RecordedDatabases on(Cluster cluster, Store store) {
    Product product = Product.valueOf(cluster.program.name());
    try (Site site = new Site(cluster, store)) {
      // Stopped replication still shows that the server is a replica.
      new WritableReplica(site).stop();
      for (Target target : Target.values()) {
        // After an injected failure, a program can wait for its own locks.
        site.admin(target)
            .execute(
                cluster.isPostgresql()
                    ? "ALTER ROLE app SET lock_timeout = 500"
                    : "SET GLOBAL innodb_lock_wait_timeout = 1");
      }
      return new RecordedDatabases(
          product, store, site::url, it -> cluster.adminUrl(it, site.name));
    }
  }

  static RecordedDatabases embedded(Product product, Function<Target, String> urls) {
    RecordedDatabases databases = new RecordedDatabases(product, Store.MEMORY, urls, urls);
    for (Target target : Target.values()) {
      databases.admin(target).execute(Bank.TABLE);
      databases.admin(target).execute("CREATE TABLE heartbeat (id INT PRIMARY KEY, beat INT)");
      databases.admin(target).execute("INSERT INTO heartbeat VALUES (1, 0)");
      Stream.concat(Program.ROWS.stream(), Stream.of(Program.CALLERS_ROW))
          .forEach(row -> databases.admin(target).update("INSERT INTO account VALUES (?, 0)", row));
      databases.createGuardTable(target);
    }
    return databases;
  }

  String url(Target target) {
    return urls.apply(target);
  }

  JdbcTemplate admin(Target target) {
    return new JdbcTemplate(admins.get(target));
  }

  Bank.Setup application(Bank.Access access) {
    return new Bank.Setup(url(Target.PRIMARY), access)
        .store(store)
        .store(store == Store.MEMORY ? "memory://" + UUID.randomUUID() : url(Target.PRIMARY));
  }

  boolean hasGuardTable(Target target) {
    return store.hasGuardTable() || target == Target.TENANT;
  }

  /** It must belong to the application's user. */
  void createGuardTable(Target target) {
    Database.jdbc(url(target))
        .execute(
            (Connection connection) -> {
              JdbcGuard.create().createTable(connection);
              return true;
            });
  }

  /** Sets the balances to 0. The replica shows -1 until {@link #replicate} is called. */
  void reset(Target home, boolean withReplica) {
    // A connection that has just closed may still hold locks.
    Site.poll().until(() -> attempt(home, it -> it.update("UPDATE account SET balance = 0")));
    if (withReplica) {
      Site.poll()
          .until(() -> attempt(Target.REPLICA, it -> it.update("UPDATE account SET balance = -1")));
      replicated.clear();
    }
  }

  /** Stores another holder's token, unless a transaction has locked the row. */
  boolean storeToken(Target target, String lockName, long token) {
    Object key = guardKey(lockName);
    return attempt(
        target,
        admin -> {
          if (exists(admin, "holdfast_guard WHERE resource = ?", key)) {
            admin.update(
                "UPDATE holdfast_guard SET token = ?, checks = checks + 1 WHERE resource = ?",
                token,
                key);
          } else {
            admin.update(
                "INSERT INTO holdfast_guard (resource, token, checks) VALUES (?, ?, 1)",
                key,
                token);
          }
        });
  }

  boolean countCheck(Target target, String lockName, long below) {
    return changeToken(target, lockName, "UPDATE holdfast_guard SET checks = checks + 1", below);
  }

  boolean deleteToken(Target target, String lockName) {
    return changeToken(target, lockName, "DELETE FROM holdfast_guard", Long.MAX_VALUE);
  }

  private boolean changeToken(Target target, String lockName, String change, long below) {
    Object key = guardKey(lockName);
    return !hasGuardTable(target)
        || attempt(
            target,
            admin -> {
              if (exists(admin, "holdfast_guard WHERE resource = ?", key)) {
                admin.update(change + " WHERE resource = ? AND token < ?", key, below);
              }
            });
  }

  /** Applies to the application's later connections. */
  void setReplicaReadOnly(boolean readOnly) {
    if (!product.isEmbedded()) {
      admin(Target.REPLICA)
          .execute(
              product == Product.POSTGRESQL
                  ? "ALTER ROLE app SET default_transaction_read_only = " + readOnly
                  : "SET GLOBAL read_only = " + readOnly);
    }
  }

  /** Changes the lock's row as a later grant does, unless a transaction has locked it. */
  boolean supersede(String lockName) {
    Object key = lockKey(lockName);
    return attempt(
        Target.PRIMARY,
        admin -> {
          if (exists(admin, "holdfast_resource WHERE name = ?", key)) {
            admin.update("UPDATE holdfast_resource SET fence = fence + 1026 WHERE name = ?", key);
          }
        });
  }

  /** MySQL's shortest lock timeout is a second. */
  private boolean exists(JdbcTemplate admin, String rows, Object key) {
    String clause = product == Product.SQLITE ? "" : " FOR UPDATE NOWAIT";
    return !admin.queryForList("SELECT 1 FROM " + rows + clause, key).isEmpty();
  }

  /** Copies the committed rows that concern these locks to the replica. */
  void replicate(List<String> lockNames) {
    for (String name : lockNames) {
      if (store.hasGuardTable()) {
        copy(name, "holdfast_guard WHERE resource = ?", guardKey(name));
      } else {
        copy(name, "holdfast_resource WHERE name = ?", lockKey(name));
      }
    }
    copy("", "account WHERE id <> ?", "");
  }

  private void copy(String name, String rows, Object key) {
    List<Object[]> found = new ArrayList<>();
    attempt(
        Target.PRIMARY,
        it ->
            it.queryForList("SELECT * FROM " + rows + " ORDER BY 1", key)
                .forEach(row -> found.add(row.values().toArray())));
    String version = Arrays.deepToString(found.toArray());
    Consumer<JdbcTemplate> replace =
        replica -> {
          exists(replica, rows, key);
          replica.update("DELETE FROM " + rows, key);
          for (Object[] row : found) {
            String marks = String.join(", ", Collections.nCopies(row.length, "?"));
            replica.update(
                "INSERT INTO %s VALUES (%s)".formatted(rows.split(" ", 2)[0], marks), row);
          }
        };
    if (!version.equals(replicated.get(name)) && attempt(Target.REPLICA, replace)) {
      replicated.put(name, version);
    }
  }

  /** The token and the number of checks, or null without a guard table. */
  @Nullable String guardRow(Target target, String lockName) {
    try {
      return admin(target)
          .query(
              "SELECT token, checks FROM holdfast_guard WHERE resource = ?",
              (row, number) -> row.getLong(1) + "/" + row.getLong(2),
              guardKey(lockName))
          .toString();
    } catch (DataAccessException missing) {
      return null;
    }
  }

  private boolean attempt(Target target, Consumer<JdbcTemplate> work) {
    try {
      Connection connection = admins.get(target).getConnection();
      connection.setAutoCommit(false);
      try {
        work.accept(admin(target));
        connection.commit();
        return true;
      } catch (DataAccessException | SQLException blocked) {
        connection.rollback();
        return false;
      } finally {
        connection.setAutoCommit(true);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private Object guardKey(String lockName) {
    return product == Product.MARIADB || product == Product.MYSQL
        ? lockName.getBytes(StandardCharsets.UTF_8)
        : lockName;
  }

  private static Object lockKey(String lockName) {
    return ("L" + lockName).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    admins.values().forEach(SingleConnectionDataSource::destroy);
  }
}
