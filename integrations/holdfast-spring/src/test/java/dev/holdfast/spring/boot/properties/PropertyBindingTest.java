package dev.holdfast.spring.boot.properties;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.util.Throwables.getStackTrace;

import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.TestContexts;
import dev.holdfast.spring.boot.store.StoreChoice;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.support.SpringFactoriesLoader;

class PropertyBindingTest {

  @EnableConfigurationProperties(HoldfastProperties.class)
  @Import(StoreChoice.class)
  static class WithoutClient {}

  @Test
  void durations_acceptCompoundAndFractionalValues() {
    TestContexts.runner()
        .withPropertyValues(
            "wait=1m30s", "holdfast.default-wait=${wait}", "holdfast.session.ttl=1.5s")
        .run(context -> {
          assertThat(context.getBean(HoldfastProperties.class).defaultWait()).hasSeconds(90);
          assertThat(TestContexts.client(context).sessionTtl()).hasMillis(1500);
        });
    TestContexts.runner()
        .withPropertyValues("holdfast.session.ttl=soon")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .startsWith("holdfast.session.ttl=soon is not a duration"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "holdfast.url",
        "holdfast.redis",
        "holdfast.session.ttl",
        "spring.data.redis.port"
      })
  void failureReport_hasNoPassword(String property) {
    TestContexts.withoutUrl()
        .withPropertyValues(property + "=redis://:s3cret/@localhost")
        .run(context -> {
          Throwable failure = context.getStartupFailure();
          assertThat(getStackTrace(failure)).doesNotContain("s3cret");
          assertThat(report(failure)).doesNotContain("s3cret").containsAnyOf(property + "=", "%2F");
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"${NOT_SET:}", "${NOT_SET: }"})
  void everyEmptyProperty_hasItsDefault(String value) {
    List<String> verbatim =
        value.contains(" ") ? List.of("url", "password", "key-prefix") : List.of("url");
    TestContexts.runner()
        .run(unset ->
            TestContexts.runner()
                .withPropertyValues(
                    PropertyNames.ALL.stream()
                        .filter(name -> !verbatim.contains(name))
                        .map(name -> "holdfast." + name + "=" + value)
                        .toArray(String[]::new))
                .run(empty ->
                    assertThat(empty.getBeansWithAnnotation(ConfigurationProperties.class))
                        .isNotEmpty()
                        .isEqualTo(unset.getBeansWithAnnotation(ConfigurationProperties.class))));
  }

  @Test
  void spaces_areAValueOfThePasswordAndTheKeyPrefix() {
    TestContexts.runner()
        .withBean(HoldfastConnectionDetails.class, () -> () -> "memory://binding")
        .withPropertyValues("holdfast.password=${NOT_SET: }", "holdfast.key-prefix=${NOT_SET: }")
        .run(context ->
            assertThat(context.getBean(HoldfastProperties.class))
                .returns(" ", HoldfastProperties::password)
                .returns(" ", HoldfastProperties::keyPrefix));
  }

  @Test
  void toString_hasNoPassword() {
    TestContexts.runner()
        .withBean(HoldfastConnectionDetails.class, () -> () -> "memory://binding")
        .withPropertyValues("holdfast.url=redis://:s3cret@localhost", "holdfast.password=s3cret")
        .run(context ->
            assertThat(context.getBean(HoldfastProperties.class).toString())
                .doesNotContain("s3cret"));
  }

  @Test
  void holdfastUrlAndSpringRedisProperties_yieldTheSameStoreUrl() {
    var runner = new ApplicationContextRunner().withUserConfiguration(WithoutClient.class);
    String expected = "redis-sentinel://:p%40@h/m?db=3&eviction=refuse";
    for (String properties :
        List.of(
            "holdfast.url=valkey-sentinel://h/3#m holdfast.password=p@",
            "spring.data.redis.sentinel.master=m spring.data.redis.sentinel.nodes=h spring.data.redis.password=p@ spring.data.redis.database=3")) {
      runner
          .withPropertyValues(properties.split(" ", -1))
          .run(context ->
              assertThat(
                      context
                          .getBean(StoreChoice.class)
                          .get()
                          .withEviction(HoldfastProperties.Eviction.REFUSE)
                          .url())
                  .isEqualTo(expected));
    }
  }

  /**
   * Returns the startup failure description that Spring Boot would print. Skips the failure
   * analyzers that need constructor arguments.
   */
  private static String report(Throwable failure) {
    return SpringFactoriesLoader.forDefaultResourceLocation()
        .load(FailureAnalyzer.class, null, (type, name, needsArguments) -> {})
        .stream()
        .map(analyzer -> analyzer.analyze(failure))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow()
        .getDescription();
  }
}
