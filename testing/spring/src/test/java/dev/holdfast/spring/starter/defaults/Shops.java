package dev.holdfast.spring.starter.defaults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SharedServers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** Two instances of an application whose only Holdfast setting is the address of a Redis server. */
@TestInstance(PER_CLASS)
abstract class Shops {

  static final Duration TIMEOUT = Duration.ofSeconds(60);
  static final String READ = "SELECT sold FROM product WHERE id = ?";
  static final String WRITE = "UPDATE product SET sold = ? WHERE id = ?";

  static final String GUARD_TABLE = "holdfast.jdbc.initialize-schema=always";

  private static final SharedServers WITH_LOGINS =
      SharedServers.untilExit(DatabaseServer::startWithLogins);

  final Database database;
  final Access access;
  String url;
  RedisServer redis;
  Shop shop;
  Shop rival;
  JdbcTemplate jdbc;

  Shops(Database database, Access access) {
    this.database = database;
    this.access = access;
  }

  /** Lets a {@link Stall} happen between the pool and the driver. */
  static class Spy implements BeanPostProcessor {
    static final LongAdder STEPS = new LongAdder();

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
      if (bean instanceof HikariDataSource pool) {
        SpyDataSource spy = new SpyDataSource(pool.getJdbcUrl());
        spy.listener =
            (step, connection) -> {
              STEPS.increment();
              Stall.before(step, connection.getAutoCommit());
            };
        spy.followsUnwrap = true;
        pool.setDataSource(spy);
      }
      return bean;
    }
  }

  @BeforeAll
  void startShops() {
    url = create(database);
    redis = RedisServer.start();
    shop = start(url, access, redis.uri(), List.of(Spy.class));
    rival = start(url, Access.JDBC, redis.uri(), List.of());
    jdbc = jdbc(shop);
    Sale.createRoutines(database, url);
    // Loads classes, which must not use up a lease time.
    for (Shop each : List.of(shop, rival)) {
      String id = each.newProduct();
      Form.ANNOTATION.run(each, id, () -> each.transaction(() -> each.sell(id)));
    }
  }

  @AfterEach
  void noPooledConnection_hasALockOfTheDatabase() throws SQLException {
    String count =
        switch (database) {
          case POSTGRESQL, PGBOUNCER ->
              "SELECT COUNT(*) FROM pg_locks WHERE locktype = 'advisory' AND pid ="
                  + " pg_backend_pid()";
          case MARIADB, MYSQL -> "SELECT RELEASE_ALL_LOCKS()";
          case H2 -> "SELECT 0";
        };
    for (Shop each : List.of(shop, rival)) {
      HikariDataSource pool = each.bean(DataSource.class).unwrap(HikariDataSource.class);
      assertThat(pool.getHikariPoolMXBean().getActiveConnections()).as("borrowed").isZero();
      List<Connection> all = new ArrayList<>();
      try {
        while (all.size() < pool.getHikariPoolMXBean().getTotalConnections()) {
          all.add(pool.getConnection());
          var session = new JdbcTemplate(new SingleConnectionDataSource(all.getLast(), true));
          assertThat(session.queryForObject(count, Integer.class)).as("locks left").isZero();
        }
      } finally {
        for (Connection connection : all) {
          connection.close();
        }
      }
    }
  }

  @AfterAll
  void stopShops() throws Exception {
    Shop.closeAll(shop, rival, redis);
  }

  /** The usual MariaDB server lacks the system tables for routines and users. */
  static String create(Database database) {
    return database == Database.MARIADB
        ? WITH_LOGINS.get(DatabaseProgram.MARIADB).raw().createSchema(uniqueName()).url()
        : database.create();
  }

  static String uniqueName() {
    return "t" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
  }

  static Shop start(
      String url, Access access, String store, List<Class<?>> beans, String... properties) {
    Stream<String> base =
        Stream.of(
            "holdfast.url=" + store,
            // Undoes the setting of the shop.
            "holdfast.jdbc.initialize-schema=",
            "spring.datasource.hikari.minimum-idle=10");
    return new Shop(
        url,
        access,
        Stream.concat(Stream.of(Form.Methods.class), beans.stream()).toList(),
        Stream.concat(base, Stream.of(properties)).toArray(String[]::new));
  }

  static JdbcTemplate jdbc(Shop shop) {
    return new JdbcTemplate(shop.bean(DataSource.class));
  }

  static TransactionTemplate template(Shop shop, Propagation propagation) {
    var template = new TransactionTemplate(shop.bean(PlatformTransactionManager.class));
    template.setPropagationBehavior(propagation.value());
    return template;
  }

  static CompletableFuture<Void> inBackground(ThrowingCallable work) {
    return CompletableFuture.runAsync(() -> Shop.run(work), task -> new Thread(task).start());
  }

  static void awaitAll(List<CompletableFuture<Void>> tasks) {
    assertThat(CompletableFuture.allOf(tasks.toArray(CompletableFuture<?>[]::new)))
        .succeedsWithin(TIMEOUT);
  }

  void revoke(String name) {
    assertThat(rival.bean(LockClient.class).lock(name).forceUnlock()).as("revoked").isTrue();
  }

  /** A correct sale by the other instance, on a thread that shares nothing with this one. */
  void rivalSells(String id) {
    assertThat(new Successor(rival, id, id).sale).succeedsWithin(TIMEOUT);
  }
}
