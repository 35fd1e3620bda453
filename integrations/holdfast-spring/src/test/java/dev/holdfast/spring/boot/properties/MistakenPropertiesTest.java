package dev.holdfast.spring.boot.properties;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.boot.TestContexts;
import dev.holdfast.testing.LogCapture;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

/** Names and values that would otherwise be ignored or misread in silence. */
class MistakenPropertiesTest {

  private final LogCapture unknown = LogCapture.of("dev.holdfast.spring.report");
  private final LogCapture suspect = LogCapture.of("dev.holdfast.spring.report");

  @AfterEach
  void stopCapturing() {
    unknown.close();
    suspect.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "holdfast.layout",
        "holdfast.session-ttl",
        "holdfast.redis.key-prefix",
        "holdfast.pasword",
        "holdfast.redis.host",
        "holdfast.default.wait",
        "holdfast.preview-url",
        "spring.holdfast.url"
      })
  void unknownProperty_isReportedWithItsLine(String name) throws Exception {
    assertStarts(withProperties("# Locks\n" + name + "=s3cret"));
    assertThat(unknown.messages())
        .singleElement()
        .asString()
        .contains("property " + name + " (", " - 2:", "is unknown and ignored.")
        .doesNotContain("s3cret");
  }

  @Test
  void unknownPrefix_isReportedWithTheRiskOfCorrectingIt() throws Exception {
    assertStarts(withProperties("holdfast.prefix=shop:"));
    assertThat(unknown.messages()).singleElement().asString().contains("stop all of them");
  }

  @ParameterizedTest
  @ValueSource(strings = {"holdfast.passwords3cret", "holdfast.password-s3cret"})
  void passwordWithoutSeparator_isNotPrinted(String line) throws Exception {
    assertStarts(withProperties(line));
    assertThat(unknown.messages())
        .singleElement()
        .asString()
        .contains("holdfast.password***")
        .doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"holdfast.layout", "holdfast.redis.layuot", "spring.holdfast.redis.layout"})
  void ignoredRequestForRedissonsLayout_failsStartup(String name) throws Exception {
    ApplicationContextRunner runner = withProperties(name + "=Redisson ");
    runner.run(context -> {
      assertThat(TestContexts.analysis(context).getDescription()).contains(name, "same lock");
      assertThat(TestContexts.analysis(context).getAction())
          .contains("holdfast.redis.layout=redisson");
    });
    assertStarts(runner.withPropertyValues("holdfast.redis.layout=redisson"));
    assertThat(unknown.messages()).singleElement().asString().contains(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "preivous-url",
        "privous-url",
        "previouusrl",
        "prev-url",
        "previous",
        "redis.previous-url",
        "redis.previos-url"
      })
  void misspelledPreviousUrl_failsStartup(String name) throws Exception {
    withProperties("holdfast." + name + "=memory://previous")
        .run(context ->
            assertThat(TestContexts.analysis(context).getAction())
                .contains("holdfast.previous-url"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"KEYPREFX", "SESSIONTL", "PASWORD", "ENABLE"})
  void misspelledVariable_isReported(String name) {
    assertStarts(
        with(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                Map.of("HOLDFAST_" + name, "x"))));
    assertThat(unknown.messages()).singleElement().asString().contains("HOLDFAST_" + name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"holdfast.jdbc", "holdfast.fencing", "holdfast.redis"})
  void valueForAGroup_failsStartup(String name) throws Exception {
    withProperties(name + "=true")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains(name + " is a group of properties"));
  }

  @Test
  void validSpellings_andOtherPrefixes_areNotReported() throws Exception {
    withProperties(
            """
            holdfast.keyPrefix=shop:
            holdfast.FAIL_FAST=no
            holdfast.session.ttl=5s\s
            holdfast.redis=
            holdfast.ssl.bundle=
            holdfast.spring.warn-on-unproxied=off\s
            holdfast.metrics.groups[order\\:*]=orders
            holdfast.test.memory=false
            holdfast.spring.strict-exempt[0]=Orders.pay
            management.health.holdfast.enabled=false
            logging.level.dev.holdfast.spring=info
            """)
        .run(context -> {
          assertThat(context.getBean(LockedSettings.class).keyPrefix()).isEqualTo("shop:");
          assertThat(context.getBean(LockedSettings.class).warn()).isFalse();
          assertThat(TestContexts.client(context).sessionTtl()).hasSeconds(5);
        });
    assertThat(unknown.messages()).isEmpty();
    assertThat(suspect.messages()).isEmpty();
  }

  @Test
  void environment_isCheckedOnlyForNamesThatResembleAProperty() {
    Map<String, Object> variables = new HashMap<>();
    for (String name :
        List.of(
            "LOCK",
            "LOCKS",
            "LEASE",
            "TOKEN",
            "FAIR",
            "EXPIRES_IN",
            "RUN_1A",
            "PASSWORD_FILE",
            "GUARD_URL",
            "JAVA",
            "JAVA_OPTS",
            "STATE_DIR",
            "SESSIONS",
            "CALLER_ENV",
            "TEST_MYSQL",
            "TEST_REDIS",
            "TEST_RUN",
            "PORT",
            "SERVICE_HOST",
            "REDIS_PORT_6379_TCP",
            "REDIS_SERVICE_HOST",
            "KEY_PREFIX",
            "CLIENTNAME",
            "EVICTION")) {
      variables.put("HOLDFAST_" + name, "x");
    }
    variables.put("HOLDFAST_STORE", "redis://cache:6379");
    variables.put("HOLDFAST_SESSION_TTL", "5s");
    variables.put("HOLDFAST_REDIS_MIN_REPLICAS", "0");
    with(new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables))
        .run(context -> assertThat(TestContexts.client(context).sessionTtl()).hasSeconds(5));
    assertThat(unknown.messages()).singleElement().asString().contains("holdfast.eviction");
  }

  @ParameterizedTest
  @ValueSource(strings = {"no", "OFF", "0", "false "})
  void switchThatIsNotExactlyFalse_staysOn_withAWarning(String value) throws Exception {
    assertStarts(withProperties("holdfast.enabled=" + value));
    assertThat(suspect.messages())
        .singleElement()
        .asString()
        .contains("holdfast.enabled is '" + value + "', which counts as true");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"shop: ", "shop:\t", "shop:\u00a0", "\"shop:\"", "shop: # all locks", "bÃ¼ro:"})
  void strayCharactersInTheKeyPrefix_areKept_withAWarning(String prefix) {
    with(new MapPropertySource("file", Map.of("holdfast.key-prefix", prefix)))
        .withBean(TestContexts.LockedService.class)
        .run(context ->
            assertThat(context.getBean(TestContexts.LockedService.class).name())
                .isEqualTo(prefix + "guarded"));
    assertThat(suspect.messages()).singleElement().asString().contains("holdfast.key-prefix");
  }

  private static void assertStarts(ApplicationContextRunner runner) {
    runner.run(context -> assertThat(context).hasSingleBean(LockClient.class));
  }

  private static ApplicationContextRunner withProperties(String text) throws Exception {
    var file =
        new ByteArrayResource(text.getBytes(StandardCharsets.ISO_8859_1)) {
          @Override
          public String getFilename() {
            return "application.properties";
          }
        };
    return with(new PropertiesPropertySourceLoader().load("file", file).get(0));
  }

  private static ApplicationContextRunner with(PropertySource<?> source) {
    return TestContexts.runner()
        .withInitializer(context -> context.getEnvironment().getPropertySources().addFirst(source));
  }
}
