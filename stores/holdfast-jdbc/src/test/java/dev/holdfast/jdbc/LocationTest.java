package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client's location, and the advice about missing tables, lead to the tables that are in use. */
class LocationTest {

  @OnEachDatabase
  void location_selectsTheTablesOfAPrefix(StoreFixture database) throws Exception {
    assertSharesLocks(database, database.connect(database.tables().uri()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"own_schema", "\"Own Schema\"", "\"order\""})
  void location_selectsTheSchemaOfADataSource(String schema) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      database.update("CREATE SCHEMA " + schema);
      String url = database.server().jdbcUrl() + "&currentSchema=" + schema;
      Map<String, String> options = database.options();
      options.put("createTables", "true");

      // The public schema has tables of the same names.
      assertSharesLocks(
          database,
          database.closeLater(JdbcLocks.builder(database.dataSource(url), options).connect()));
    }
  }

  @OnEachDatabase
  void missingTables_errorNamesTheExistingOnes(StoreFixture database) throws Exception {
    database.update("CREATE DATABASE advice");
    String url = database.server().jdbcUrl().replaceFirst("/\\w+\\?", "/advice?");
    assertThatThrownBy(() -> database.connect(url))
        .hasMessageContaining("privileges on it; add the option createTables=true");

    database.connect(url + "&prefix=shop&createTables=true");

    assertThatThrownBy(() -> database.connect(url))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContaining("set prefix=" + (database.isPostgres() ? "public.shop." : "shop."));
  }

  @ParameterizedTest
  @CsvSource({
    "plain, shop, prefix=shop.holdfast",
    "quoted, \"Shop\", currentSchema=\"Shop\"&prefix=holdfast"
  })
  void secondSet_isCreatedWithAWarning_whoseOptionsLeadToTheFirst(
      String name, String schema, String options) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      database.update("CREATE DATABASE " + name);
      String url = database.server().jdbcUrl().replaceFirst("/\\w+\\?", "/" + name + "?");
      Sql sql = new Sql(database.closeLater(DriverManager.getConnection(url)));
      sql.update("CREATE SCHEMA " + schema + "; CREATE SCHEMA tenant");
      LogCapture log = database.closeLater(LogCapture.ofAllLevels());
      String create = url + "&createTables=true";
      database.connect(create + "&currentSchema=" + schema).lock("report").acquire();
      assertThatThrownBy(() -> database.connect(url)).hasMessageContaining("set " + options + ".");
      assertThat(log.printed()).noneMatch(line -> line.contains("other lock tables"));

      database.connect(create);
      // These create nothing, or say that they want a set of their own.
      database.connect(create);
      database.connect(create + "&prefix=tenant.holdfast");
      database.connect(create + "&prefix=billing");

      assertThat(log.printed())
          .filteredOn(line -> line.contains("other lock tables"))
          .singleElement()
          .asString()
          .contains("set " + options + " and drop");
      assertThat(database.connect(url + "&" + options).lock("report").tryLock()).isFalse();

      database.connect(create + "&prefix=billing&currentSchema=tenant");
      assertThat(log.printed()).anyMatch(line -> line.contains("set prefix=public.billing and"));
    }
  }

  @OnEachDatabase
  void defaultTablesBesideThoseOfAPrefix_areCreatedWithAWarning(StoreFixture database)
      throws Exception {
    database.update("CREATE DATABASE beside");
    String url = database.server().jdbcUrl().replaceFirst("/\\w+\\?", "/beside?");
    LogCapture log = database.closeLater(LogCapture.ofAllLevels());
    database.connect(url + "&prefix=shop&createTables=true");

    database.connect(url + "&createTables=true");

    assertThat(log.printed())
        .filteredOn(line -> line.contains("other lock tables"))
        .singleElement()
        .asString()
        .contains("set prefix=" + (database.isPostgres() ? "public.shop and" : "shop and"));
  }

  private static void assertSharesLocks(StoreFixture database, LockClient application)
      throws InterruptedException {
    Map<String, String> login = StoreAddress.parse(database.server().jdbcUrl()).options();
    LockClient other =
        database.connect(StoreAddress.parse(application.location()).with(login).withSecrets());
    try (Lease lease = application.lock("report").acquire()) {
      assertThat(other.lock(lease.name()).tryAcquire(Duration.ZERO)).isEmpty();
    }
  }
}
