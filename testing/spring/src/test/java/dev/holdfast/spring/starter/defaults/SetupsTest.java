package dev.holdfast.spring.starter.defaults;

import static dev.holdfast.spring.starter.defaults.Shops.READ;
import static dev.holdfast.spring.starter.defaults.Shops.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RawDatabase;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.util.ClassUtils;

/** The protection needs no particular data source and no privilege. */
@Tag("slow")
class SetupsTest {

  @AutoClose private final RedisServer redis = RedisServer.start();

  private ApplicationContextRunner application() {
    Class<?>[] holdfast =
        ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
            .filter(it -> it.startsWith("dev.holdfast.") || it.endsWith(".AopAutoConfiguration"))
            .map(it -> ClassUtils.resolveClassName(it, null))
            .toArray(Class<?>[]::new);
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(holdfast))
        .withUserConfiguration(Form.Methods.class)
        .withPropertyValues("holdfast.url=" + redis.uri());
  }

  @Test
  void noDataSource_isNeeded() {
    var ran = new AtomicBoolean();

    application()
        .run(context -> context.getBean(Form.Methods.class).renewed("k", () -> ran.set(true)));

    assertThat(ran).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"false, 2", "true, 1"})
  void severalDataSources_storeTheWritesUnderALock_untilItIsLost(boolean lost, int stored) {
    ApplicationContextRunner application = application();
    for (Database database : List.of(Database.POSTGRESQL, Database.MARIADB, Database.H2)) {
      String url = database.create();
      new RawDatabase(url).execute(Shop.TABLE, "INSERT INTO product VALUES ('k', 0)");
      application =
          application.withBean(
              database.name(), DataSource.class, () -> new DriverManagerDataSource(url));
    }

    application.run(context -> {
      Form.Methods methods = context.getBean(Form.Methods.class);
      var all =
          context.getBeansOfType(DataSource.class).values().stream()
              .map(JdbcTemplate::new)
              .toList();
      methods.renewed("k", () -> all.forEach(it -> it.update(WRITE, 1, "k")));
      for (JdbcTemplate jdbc : all) {
        Runnable write = () -> jdbc.update(WRITE, 2, "k");
        if (lost) {
          assertRejected(() ->
              methods.renewed(
                  "k",
                  () -> {
                    context.getBean(LockClient.class).lock("k").forceUnlock();
                    write.run();
                  }));
        } else {
          methods.renewed("k", write);
        }
      }

      assertThat(all)
          .hasSize(3)
          .allMatch(it -> it.queryForObject(READ, Integer.class, "k") == stored);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void readOnlyUser_readsUnderALock(Database database) {
    String url = Shops.create(database);
    String user = Shops.uniqueName();
    var owner = new RawDatabase(url);
    owner.execute(
        Shop.TABLE,
        "INSERT INTO product VALUES ('k', 7)",
        "CREATE USER " + user,
        "GRANT SELECT ON product TO " + user);
    if (database.isPostgresql()) {
      owner.execute(
          "GRANT USAGE ON SCHEMA %s TO %s".formatted(owner.query("SELECT current_schema()"), user),
          "ALTER USER %s SET default_transaction_read_only = on".formatted(user));
    }

    try (Shop shop = startAs(user, url)) {
      var readOnly = Shops.template(shop, Propagation.REQUIRED);
      readOnly.setReadOnly(true);
      Runnable read =
          () -> {
            assertThat(shop.read("k")).isEqualTo(7);
            assertThat(Shops.jdbc(shop).queryForObject("SELECT version()", String.class))
                .isNotEmpty();
          };
      for (Form form : Form.BLOCKING) {
        form.run(shop, "k", read);
        form.run(shop, "k", () -> shop.transaction(read::run));
        readOnly.executeWithoutResult(_ -> form.run(shop, "k", read));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "pg_try_advisory_lock, IN_CALLER",
    "pg_advisory_xact_lock_shared, TRANSACTION",
    "pg_advisory_xact_lock_shared, AUTO_COMMIT"
  })
  void deniedLockFunction_isLoggedOnce_andTheLeaseIsStillChecked(String function, Sale first) {
    var owner = new RawDatabase(Database.POSTGRESQL.serverUrl()).createDatabase(Shops.uniqueName());
    String user = Shops.uniqueName();
    owner.execute(
        Shop.TABLE,
        "CREATE USER " + user,
        "GRANT ALL ON product TO " + user,
        "REVOKE EXECUTE ON FUNCTION %s(bigint) FROM PUBLIC".formatted(function));

    try (Shop shop = startAs(user, owner.url());
        LogCapture log = LogCapture.warningsOf("dev.holdfast")) {
      String id = shop.newProduct();
      Stream.of(first, Sale.TRANSACTION, Sale.AUTO_COMMIT, Sale.IN_CALLER)
          .forEach(it -> it.run(shop, id, work -> Form.ANNOTATION.run(shop, id, work)));

      assertThat(shop.stored(id)).isEqualTo(4);
      assertThat(log.messages())
          .singleElement()
          .asString()
          .contains("database's own lock", function);
      assertRejected(() ->
          Form.ANNOTATION.run(
              shop, id, () -> shop.sell(id, () -> LosingStoresTest.deleteKeys(redis, id))));
      assertThat(shop.stored(id)).isEqualTo(4);
    }
  }

  @Test
  void storeThatRefusesTheConfirmation_failsTheCommit_andIsQuoted() {
    try (Shop shop = Shops.start(Database.H2.create(), Access.JDBC, redis.uri(), List.of());
        RawRedis raw = redis.raw()) {
      String id = shop.newProduct();
      Runnable sale =
          () -> {
            raw.command("ACL", "SETUSER", "default", "-eval", "-evalsha");
            try {
              shop.transaction(() -> shop.sell(id));
            } finally {
              raw.command("ACL", "SETUSER", "default", "+@all");
            }
          };

      assertThatThrownBy(() -> Form.ANNOTATION.run(shop, id, sale))
          .isInstanceOf(LockLostException.class)
          .hasMessageContainingAll(id, "could not be confirmed", "NOPERM");
      assertThat(shop.stored(id)).isZero();
    }
  }

  private Shop startAs(String user, String url) {
    return Shops.start(
        url,
        Access.JDBC,
        redis.uri(),
        List.of(),
        "spring.datasource.url="
            + new RawDatabase(url).as(user).url().replace("&createDatabaseIfNotExist=true", ""),
        "spring.datasource.hikari.minimum-idle=0");
  }

  private static void assertRejected(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(LockLostException.class);
  }
}
