package dev.holdfast.spring.boot.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.boot.TestContexts;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** The settings that select the SQL store, and their conflicts. No test opens a connection. */
class SqlSettingsTest {

  private static final ApplicationContextRunner RUNNER = TestContexts.runner();
  private static final ApplicationContextRunner JDBC =
      RUNNER.withPropertyValues("holdfast.url=", "holdfast.store=jdbc");

  @ParameterizedTest
  @CsvSource({
    "holdfast.url, redis://:secret@cache",
    "holdfast.url, jdbc:postgresql://db/shop?password=secret",
    "holdfast.username, app",
    "holdfast.password, secret",
    "holdfast.ssl.bundle, mine",
    "holdfast.redis.layout, redisson",
    "holdfast.redis.longest-ttl, 30s",
    "holdfast.redis.min-replicas, 1"
  })
  void conflictWithTheStoreProperty_isNamed(String property, String value) {
    assertFails(JDBC.withPropertyValues(property + "=" + value), property, "holdfast.store=jdbc");
  }

  @ParameterizedTest
  @CsvSource({
    "holdfast.username, app, postgresql://other@db/shop",
    "holdfast.password, secret, jdbc:mariadb://db/shop?password=secret",
    "holdfast.jdbc.initialize-schema, never, postgresql://db/shop?createTables=true"
  })
  void conflictWithTheAddress_isNamed(String property, String value, String url) {
    assertFails(
        RUNNER.withPropertyValues("holdfast.url=" + url, property + "=" + value),
        property,
        "holdfast.url");
  }

  @Test
  void unknownStore_isNamed() {
    assertFails(RUNNER.withPropertyValues("holdfast.store=sql"), "holdfast.store=sql");
    assertFails(RUNNER.withPropertyValues("holdfast.store=redis://:secret@a"), "holdfast.store=");
  }

  @Test
  void missingDataSource_isNamed_evenIfTheApplicationHasRedis() {
    assertFails(JDBC.withPropertyValues("spring.data.redis.host=cache"), "no DataSource");
  }

  @Test
  void storeOfAnEnclosingRun_neitherFailsStartupNorHidesTheProperty() {
    withStoreVariable(RUNNER, "redis://cache:6379")
        .run(context -> assertThat(TestContexts.client(context).store()).startsWith("memory:"));
    assertFails(withStoreVariable(JDBC, "redis://cache:6379"), "no DataSource");
    assertFails(
        withStoreVariable(RUNNER.withPropertyValues("holdfast.url="), "jdbc"), "no DataSource");
  }

  private static ApplicationContextRunner withStoreVariable(
      ApplicationContextRunner runner, String value) {
    return runner.withInitializer(context ->
        context
            .getEnvironment()
            .getPropertySources()
            .addFirst(
                new SystemEnvironmentPropertySource(
                    StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                    Map.of("HOLDFAST_STORE", value))));
  }

  private static void assertFails(ApplicationContextRunner runner, String... descriptionParts) {
    runner.run(context ->
        assertThat(TestContexts.analysis(context).getDescription())
            .contains(descriptionParts)
            .doesNotContain("secret"));
  }
}
