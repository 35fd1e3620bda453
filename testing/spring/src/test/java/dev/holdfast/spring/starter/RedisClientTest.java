package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.boot.WebApplicationType.REACTIVE;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;

/** The client of Spring Data Redis in an application that has Jedis, and Lettuce for the locks. */
@ExtendWith(OutputCaptureExtension.class)
class RedisClientTest {

  private static final String WARNING = "Jedis and Lettuce are both on the class path";

  private static RedisServer redis;

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Plain {}

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Reactive {
    @Bean
    List<Object> templates(ReactiveStringRedisTemplate template) {
      return List.of(template);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class OwnFactory {
    @Bean
    JedisConnectionFactory own(@Value("${spring.data.redis.port}") int port) {
      return new JedisConnectionFactory(new RedisStandaloneConfiguration(redis.host(), port));
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServer.start();
  }

  @AfterAll
  static void stop() {
    redis.close();
  }

  private static Instance start(Class<?> application, String... properties) {
    return Instance.start(
        application,
        redis,
        Stream.concat(Stream.of("spring.profiles.active=any-redis-client"), Stream.of(properties))
            .toArray(String[]::new));
  }

  private static void assertWritesWith(Class<?> factory, Instance instance) {
    assertThat(instance.bean(RedisConnectionFactory.class)).isInstanceOf(factory);
    String key = UUID.randomUUID().toString();
    instance.bean(StringRedisTemplate.class).opsForValue().set(key, "written");
    try (RawRedis raw = redis.raw()) {
      assertThat(raw.command("GET", key)).isEqualTo("written");
    }
  }

  @Test
  void jedisApplication_keepsJedis_andLocks(CapturedOutput log) throws Exception {
    try (Instance instance = start(Plain.class);
        Lease lease = instance.bean(LockClient.class).lock("n").acquire(Duration.ofSeconds(30))) {
      assertWritesWith(JedisConnectionFactory.class, instance);
      assertThat(lease.isHeld()).isTrue();
      assertThat(log).contains(WARNING, "will use Jedis", "spring.data.redis.client-type");
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "holdfast.enabled=false, true, will use Jedis",
    "spring.data.redis.jedis.pool.max-active=4, true, will use Jedis",
    "spring.data.redis.lettuce.pool.max-active=4, false, spring.data.redis.lettuce is configured",
    "spring.data.redis.client-type=lettuce, false,",
    "spring.data.redis.client-type=jedis, true,"
  })
  void properties_decide(String property, boolean jedis, String message, CapturedOutput log) {
    try (Instance instance = start(Plain.class, property)) {
      assertWritesWith(
          jedis ? JedisConnectionFactory.class : LettuceConnectionFactory.class, instance);
      if (message == null) {
        assertThat(log).doesNotContain(WARNING);
      } else {
        assertThat(log).contains(WARNING, message);
      }
    }
  }

  @Tag("slow")
  @Test
  void beanThatNeedsLettuce_keepsLettuce(CapturedOutput log) {
    try (Instance instance = start(Reactive.class)) {
      assertWritesWith(LettuceConnectionFactory.class, instance);
      assertThat(log).contains("will use Lettuce, because the bean");
    }
  }

  @Tag("slow")
  @Test
  void reactiveApplication_keepsLettuce(CapturedOutput log) {
    // Boot's own environment for WebFlux, whose server this module lacks.
    var environment = ApplicationContextFactory.DEFAULT.createEnvironment(REACTIVE);
    environment.setActiveProfiles("any-redis-client");
    var builder =
        Instance.builder(Plain.class, redis)
            .environment(environment)
            .web(REACTIVE)
            .contextFactory(ApplicationContextFactory.of(AnnotationConfigApplicationContext::new));
    try (Instance instance = new Instance(builder.run())) {
      assertWritesWith(LettuceConnectionFactory.class, instance);
      assertThat(log).contains("will use Lettuce, because the application is reactive");
    }
  }

  @Tag("slow")
  @Test
  void ownFactory_isTheOnlyOne_withoutAWarning(CapturedOutput log) {
    try (Instance instance = start(OwnFactory.class)) {
      assertThat(instance.context().getBeanNamesForType(RedisConnectionFactory.class))
          .containsExactly("own");
      assertThat(log).doesNotContain(WARNING);
    }
  }
}
