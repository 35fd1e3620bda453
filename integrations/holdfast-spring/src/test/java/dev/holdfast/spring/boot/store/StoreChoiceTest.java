package dev.holdfast.spring.boot.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import dev.holdfast.spring.boot.TestContexts;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Tests the precedence of the sources that configure the lock store. */
class StoreChoiceTest {

  private static final ApplicationContextRunner RUNNER = TestContexts.runner();

  /** Creates no client, so that nothing connects to the made-up addresses. */
  private static final ApplicationContextRunner OFFLINE =
      TestContexts.withoutUrl()
          .withInitializer(context ->
              context.addBeanFactoryPostProcessor(
                  beans -> beans.getBeanDefinition(StoreChoice.CLIENT_BEAN).setLazyInit(true)));

  @Test
  void url_selectsTheStore() {
    RUNNER.run(context -> {
      assertThat(TestContexts.client(context).store()).isEqualTo("memory://TestContexts");
      assertThat(TestContexts.client(context).name()).isEqualTo("holdfast");
    });
  }

  @Test
  void missingStore_isExplainedByTheFailureAnalyzer() {
    TestContexts.withoutUrl()
        .run(context -> {
          assertThat(context).hasFailed();
          assertThat(TestContexts.analysis(context).getAction())
              .contains("holdfast.url=redis://localhost:6379", "holdfast-spring-boot-starter-test");
        });
  }

  @Test
  void connectionDetailsBean_overridesTheUrl() {
    RUNNER
        .withBean(HoldfastConnectionDetails.class, () -> () -> "memory://details")
        .run(context ->
            assertThat(TestContexts.client(context).store()).isEqualTo("memory://details"));
  }

  @Test
  void url_overridesTheApplicationsRedis() {
    RedisDetails redis =
        () ->
            new RedisAddress(
                RedisAddress.Kind.STANDALONE, List.of("r:1"), "", 0, null, null, null, null, null);
    OFFLINE
        .withPropertyValues("holdfast.url=memory:")
        .withBean(RedisDetails.class, () -> redis)
        .run(context -> assertThat(store(context).url()).startsWith("memory:"));
    OFFLINE
        .withBean(RedisDetails.class, () -> redis)
        .run(context -> assertThat(store(context).url()).isEqualTo("redis://r:1"));
  }

  @Test
  void redisSettings_areReadWithoutSpringData() {
    OFFLINE
        .withPropertyValues(
            "spring.data.redis.host=redis.internal",
            "spring.data.redis.port=6380",
            "spring.data.redis.password=p@ss/word",
            "spring.data.redis.database=3",
            "spring.data.redis.ssl.enabled=true")
        .run(context -> {
          assertThat(context.getBean(StoreChoice.class).get().url())
              .isEqualTo("rediss://:p%40ss%2Fword@redis.internal:6380/3");
        });
    OFFLINE
        .withPropertyValues("spring.data.redis.port=6380")
        .run(context ->
            assertThat(context.getBean(StoreChoice.class).get().url())
                .isEqualTo("redis://localhost:6380"));
    for (String host : List.of("::1", "[::1]")) {
      OFFLINE
          .withPropertyValues("spring.data.redis.host=" + host)
          .run(context -> assertThat(store(context).url()).isEqualTo("redis://[::1]:6379"));
    }
    OFFLINE
        .withPropertyValues("spring.data.redis.cluster.nodes=a:1,b:2")
        .run(context ->
            assertThat(context.getBean(StoreChoice.class).get().url())
                .isEqualTo("redis-cluster://a:1,b:2"));
    OFFLINE
        .withPropertyValues(
            "spring.data.redis.sentinel.master=main",
            "spring.data.redis.sentinel.nodes=a:1,b:2",
            "spring.data.redis.sentinel.password=s",
            "spring.data.redis.database=2",
            "spring.data.redis.username=u")
        .run(context ->
            assertThat(context.getBean(StoreChoice.class).get().url())
                .isEqualTo("redis-sentinel://u:@a:1,b:2/main?db=2&sentinelPassword=s"));
    OFFLINE
        .withPropertyValues("spring.data.redis.url=redis://h:7")
        .run(context ->
            assertThat(context.getBean(StoreChoice.class).get().url()).isEqualTo("redis://h:7"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "${NOT_SET:}", "${NOT_SET: }"})
  void emptyUrl_selectsOnlyARedisThatTheApplicationHasNamed(String url) {
    ApplicationContextRunner empty = OFFLINE.withPropertyValues("holdfast.url=" + url);
    empty
        .withPropertyValues("spring.data.redis.host=h")
        .run(context -> assertThat(store(context).url()).isEqualTo("redis://h:6379"));
    empty
        .withPropertyValues("spring.data.redis.port=6380")
        .run(context ->
            assertThatThrownBy(() -> store(context))
                .hasMessageMatching("(?s)holdfast.url.* is empty.*"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " "})
  void emptyVariable_selectsNoOtherStore(String value) {
    var variables =
        new SystemEnvironmentPropertySource("systemEnvironment", Map.of("HOLDFAST_URL", value));
    OFFLINE
        .withInitializer(it -> it.getEnvironment().getPropertySources().addFirst(variables))
        .withPropertyValues("spring.data.redis.host=h")
        .run(context ->
            assertThatThrownBy(() -> store(context))
                .hasMessageContainingAll("HOLDFAST_URL", "is empty"));
  }

  @ParameterizedTest
  @CsvSource({
    "holdfast.url=redis://:secret@h, redis://:secret@h",
    "holdfast.url=etcd://h, etcd://h",
    "spring.data.redis.host=h, redis://h:6379",
    "spring.data.redis.cluster.nodes=::1:7000, redis-cluster://[::1]:7000",
    "holdfast.store=jdbc, jdbc:"
  })
  void emptyOptionalProperties_countAsUnset(String property, String url) {
    ApplicationContextRunner runner = OFFLINE;
    for (String name : List.of("store", "username", "password", "ssl.bundle")) {
      runner = runner.withPropertyValues("holdfast." + name + "=${NOT_SET:}");
    }
    for (String name :
        "url host port database username password ssl.bundle ssl.enabled sentinel.master sentinel.nodes cluster.nodes"
            .split(" ", -1)) {
      runner = runner.withPropertyValues("spring.data.redis." + name + "=${NOT_SET:}");
    }
    runner
        .withPropertyValues(property)
        .run(context -> assertThat(store(context)).isEqualTo(new Store(url, null)));
  }

  @Test
  void customClient_replacesTheAutoConfiguredOne() {
    RUNNER
        .withBean("mine", LockClient.class, () -> LockClient.connect("memory://mine"))
        .run(context -> {
          assertThat(context).hasSingleBean(LockClient.class);
          assertThat(TestContexts.client(context).store()).isEqualTo("memory://mine");
        });
  }

  @Test
  void sslBundles_areFoundByTheirNames() {
    SslBundle bundle = SslBundle.systemDefault();
    ApplicationContextRunner withBundle =
        OFFLINE.withBean(SslBundles.class, () -> new DefaultSslBundleRegistry("mine", bundle));
    withBundle
        .withPropertyValues("holdfast.url=rediss://h:7", "holdfast.ssl.bundle=mine")
        .run(context -> assertThat(store(context)).isEqualTo(new Store("rediss://h:7", bundle)));
    withBundle
        .withPropertyValues(
            "spring.data.redis.url=redis://h:7", "spring.data.redis.ssl.bundle=mine")
        .run(context -> assertThat(store(context)).isEqualTo(new Store("rediss://h:7", bundle)));
  }

  /** Spring Boot reads these properties in the same way for the application's own connections. */
  @Test
  void sslBundleOfTheApplicationsRedis_canBeDisabledOrEmpty() {
    ApplicationContextRunner redis =
        OFFLINE
            .withBean(
                SslBundles.class,
                () -> new DefaultSslBundleRegistry("mine", SslBundle.systemDefault()))
            .withPropertyValues("spring.data.redis.host=h");
    redis
        .withPropertyValues(
            "spring.data.redis.ssl.bundle=mine", "spring.data.redis.ssl.enabled=false")
        .run(context -> assertThat(store(context)).isEqualTo(new Store("redis://h:6379", null)));
    redis
        .withPropertyValues("spring.data.redis.ssl.bundle=", "spring.data.redis.ssl.enabled=true")
        .run(context -> assertThat(store(context).url()).isEqualTo("rediss://h:6379"));
  }

  @Test
  void passwordProperty_isUrlEncoded_andConflictsWithAPasswordInTheUrl() {
    OFFLINE
        .withPropertyValues("holdfast.username=u", "holdfast.password=p@ss/word")
        .withPropertyValues("holdfast.url=redis://h:7/1")
        .run(
            context -> assertThat(store(context).url()).isEqualTo("redis://u:p%40ss%2Fword@h:7/1"));
    RUNNER
        .withPropertyValues("holdfast.password=p", "holdfast.url=redis://:other@h:7")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains("holdfast.password")
                .doesNotContain("other"));
  }

  @Test
  void usernameWithoutAPassword_reachesTheStore() {
    OFFLINE
        .withPropertyValues("holdfast.username=u", "holdfast.url=redis://h:7")
        .run(context -> assertThat(store(context).url()).isEqualTo("redis://u@h:7"));
    OFFLINE
        .withPropertyValues("holdfast.username=default", "holdfast.url=redis://h:7")
        .run(context -> assertThat(store(context).url()).isEqualTo("redis://h:7"));
  }

  @Test
  void sslBundle_besideAPlainApplicationRedis_isRefused() {
    OFFLINE
        .withPropertyValues("holdfast.ssl.bundle=mine", "spring.data.redis.host=h")
        .run(context ->
            assertThatThrownBy(() -> store(context))
                .hasStackTraceContaining("holdfast.ssl.bundle cannot be combined"));
  }

  private static Store store(AssertableApplicationContext context) {
    assertThat(
            context
                .getSourceApplicationContext(ConfigurableApplicationContext.class)
                .getBeanFactory()
                .containsSingleton(StoreChoice.CLIENT_BEAN))
        .isFalse();
    return context.getBean(StoreChoice.class).get();
  }
}
