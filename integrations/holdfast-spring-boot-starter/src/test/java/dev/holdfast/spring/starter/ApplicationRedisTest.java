package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.LockHealth;
import dev.holdfast.testing.server.RedisServer;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests eviction, layout and credential settings when the locks use the application's Redis. */
class ApplicationRedisTest {

  private static ApplicationContextRunner runner(RedisServer redis) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
        .withPropertyValues(
            "spring.data.redis.host=" + redis.host(),
            "spring.data.redis.port=" + redis.port(),
            "holdfast.fail-fast=true");
  }

  @Test
  void unsafeEviction_showsInHealth_andCanBeRefusedOrIgnored() {
    try (RedisServer redis =
        RedisServer.builder()
            .config("maxmemory 64mb")
            .config("maxmemory-policy allkeys-lru")
            .start()) {
      runner(redis)
          .run(
              context -> {
                LockHealth health = LockHealth.of(context.getBean(LockClient.class));
                assertThat(health.up()).isTrue();
                assertThat(health.details().get("warnings")).asString().contains("allkeys-lru");
              });
      runner(redis)
          .withPropertyValues("holdfast.redis.eviction=refuse")
          .run(context -> assertThat(context).getFailure().hasStackTraceContaining("allkeys-lru"));
      runner(redis)
          .withPropertyValues(
              "holdfast.redis.eviction=ignore", "holdfast.url=" + redis.uri() + "?eviction=refuse")
          .run(
              context ->
                  assertThat(LockHealth.of(context.getBean(LockClient.class)).details())
                      .doesNotContainKey("warnings"));
    }
  }

  @Test
  void layoutProperty_appliesToTheApplicationsRedis() {
    try (RedisServer redis = RedisServer.start();
        var raw = redis.raw()) {
      runner(redis)
          .withPropertyValues("holdfast.redis.layout=redisson")
          .run(
              context -> {
                try (var lease = context.getBean(LockClient.class).lock("n").acquire()) {
                  assertThat(raw.command("TYPE", "n")).isEqualTo("hash");
                }
              });
    }
  }

  @Test
  void credentialsSupplierBean_overridesThePassword() {
    try (RedisServer redis = RedisServer.builder().password("current").start()) {
      runner(redis)
          .withPropertyValues("spring.data.redis.password=expired")
          .withBean(CredentialsSupplier.class, () -> () -> Credentials.ofPassword("current"))
          .run(
              context ->
                  assertThat(LockHealth.of(context.getBean(LockClient.class)).up()).isTrue());
    }
  }
}
