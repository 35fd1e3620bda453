package dev.holdfast.spring.starter.jdbc;

import static dev.holdfast.spring.starter.jdbc.SqlContexts.analysis;
import static dev.holdfast.spring.starter.jdbc.SqlContexts.lockOnce;
import static dev.holdfast.spring.starter.jdbc.SqlContexts.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.store.LockHealth;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** What the SQL store does at startup, and what it says if it cannot start. */
@Tag("slow")
class SqlStartupTest {

  private final UserSchema database = UserSchema.create(DatabaseProgram.POSTGRESQL);

  @ParameterizedTest
  @ValueSource(strings = {"never", "embedded"})
  void missingTables_failStartup_ifTheyMayNotBeCreated(String mode) {
    runner(database)
        .withPropertyValues("holdfast.jdbc.initialize-schema=" + mode)
        .run(context ->
            assertThat(analysis(context))
                .contains("holdfast_session does not exist", "dev/holdfast/jdbc/flyway"));
    assertThat(database.tables()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"CREATE", "ALL"})
  void roleThatMayNotUseThePublicSchema_isToldAboutThePrefix(String revoked) {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL)) {
      UserSchema role = new UserSchema(server, "app");
      role.admin().execute("CREATE USER app; CREATE SCHEMA shop AUTHORIZATION app");
      role.admin().execute("REVOKE " + revoked + " ON SCHEMA public FROM PUBLIC");
      for (String advice : List.of("may create them", "existing lock tables")) {
        runner(role)
            .run(context ->
                assertThat(analysis(context))
                    .contains(
                        advice + ", set prefix=shop.holdfast", "holdfast.jdbc.table-prefix="));
        runner(role)
            .withPropertyValues("holdfast.jdbc.table-prefix=shop.holdfast")
            .run(context -> assertThat(lockOnce(context)).isPositive());
      }
    }
  }

  @Test
  void wrongPassword_failsStartup_withoutBeingPrinted() {
    String url = database.url() + "?user=" + database.name() + "&password=s3cr3t";
    runner()
        .withPropertyValues("spring.datasource.url=" + url)
        .run(context -> assertThat(analysis(context)).contains("login", "spring.datasource"));
    runner()
        .withPropertyValues("holdfast.store=", "holdfast.url=" + url)
        .run(context -> assertThat(analysis(context)).contains("login", "holdfast.url"));
  }

  @Test
  void embeddedDatabase_isRefused() {
    runner().run(context -> assertThat(analysis(context)).contains("jdbc:h2", "starter-test"));
  }

  @Import(DatabaseInitializationDependencyConfigurer.class)
  static class MigrationWithLocks {
    @Bean
    DataSourceScriptDatabaseInitializer migration(DataSource source, LockClient unusedLocks) {
      return new DataSourceScriptDatabaseInitializer(source, new DatabaseInitializationSettings());
    }
  }

  @Test
  void withAnotherStore_aMigrationMayDependOnTheClient_andNoTableIsCreated() {
    runner(database)
        .withPropertyValues("holdfast.store=", "holdfast.url=memory:")
        .withUserConfiguration(MigrationWithLocks.class)
        .run(context -> assertThat(lockOnce(context)).isPositive());
    assertThat(database.tables()).isEmpty();
  }

  @Test
  void properties_areTheStoresOptions() {
    String table = database.name() + ".shop_resource";
    runner(database)
        .withPropertyValues("holdfast.jdbc.table-prefix=shop", "holdfast.jdbc.listen=false")
        .run(context -> {
          assertThat(lockOnce(context)).matches(token -> database.hasRecorded(token, table));
          String connections = "SELECT pid FROM pg_stat_activity WHERE usename = ?";
          assertThat(database.admin().queryForList(connections, database.name())).hasSize(2);
        });
    for (String invalid :
        List.of("table-prefix=a;b", "timeout=1ms", "listen-url=redis://:s3cr3t@a")) {
      runner(database)
          .withPropertyValues("holdfast.jdbc." + invalid)
          .run(context -> assertThat(analysis(context)).contains("Invalid lock client"));
    }
  }

  @Test
  void outage_failsStartupOnlyWithFailFast_andTheTablesAreCreatedAfterIt() {
    try (DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL)) {
      server.crash();
      ApplicationContextRunner runner =
          runner().withPropertyValues("spring.datasource.url=" + server.jdbcUrl());
      runner
          .withPropertyValues("holdfast.fail-fast=true")
          .run(context ->
              assertThat(analysis(context))
                  .contains(":" + server.port(), "spring.datasource", "fail-fast=false"));
      runner.run(context -> {
        LockClient client = context.getBean(LockClient.class);
        assertThat(LockHealth.of(client).up()).isFalse();
        server.restart();
        await().atMost(Duration.ofSeconds(30)).until(() -> LockHealth.of(client).up());
        assertThat(lockOnce(context))
            .matches(token -> new UserSchema(server, "public").hasRecorded(token));
      });
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb", "mysql"})
  void silentServer_isLeftAfterTheConnectTimeout(String driver) throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      runner()
          .withPropertyValues(
              "spring.datasource.url=jdbc:%s://127.0.0.1:%d/a"
                  .formatted(driver, silent.getLocalPort()),
              "holdfast.jdbc.connect-timeout=200ms",
              "holdfast.fail-fast=true")
          .run(context -> assertThat(analysis(context)).contains("unavailable"));
      silent.setSoTimeout(20_000);
      try (Socket attempt = silent.accept()) {
        attempt.setSoTimeout(20_000);
        // Returns when the driver closes the socket, and throws if it keeps waiting.
        assertThat(attempt.getInputStream().readAllBytes()).hasSizeLessThan(1024);
      }
    }
  }
}
