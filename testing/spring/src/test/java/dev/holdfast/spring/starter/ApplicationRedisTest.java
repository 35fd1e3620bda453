package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Credentials;
import dev.holdfast.CredentialsSupplier;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.store.LockHealth;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests the Redis settings and credentials when the locks use the application's Redis. */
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
  void unsafeEviction_isRefused_unlessItIsToShowInHealthOrBeIgnored() {
    try (RedisServer redis =
        RedisServer.builder()
            .config("maxmemory 64mb")
            .config("maxmemory-policy allkeys-lru")
            .start()) {
      runner(redis)
          .withPropertyValues("holdfast.redis.eviction=warn")
          .run(context -> {
            LockHealth health = LockHealth.of(context.getBean(LockClient.class));
            assertThat(health.up()).isTrue();
            assertThat(health.details().get("warnings")).asString().contains("allkeys-lru");
          });
      runner(redis)
          .run(context -> assertThat(context).getFailure().hasStackTraceContaining("allkeys-lru"));
      runner(redis)
          .withPropertyValues(
              "holdfast.redis.eviction=ignore", "holdfast.url=" + redis.uri() + "?eviction=refuse")
          .run(context ->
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
          .run(context -> {
            try (var lease = context.getBean(LockClient.class).lock("n").acquire()) {
              assertThat(raw.command("TYPE", "n")).isEqualTo("hash");
            }
          });
    }
  }

  @Test
  void longestTtlProperty_pausesGrantsOnANewServer() {
    try (RedisServer redis = RedisServer.builder().firstStart().start();
        var raw = redis.raw()) {
      runner(redis)
          .withPropertyValues("holdfast.redis.longest-ttl=1h", "holdfast.redis.local=false")
          .run(context -> {
            var lease = context.getBean(LockClient.class).lock("n").acquireAsync();

            await().until(() -> raw.command("HGET", "{hf:0}:s", "@") != null);
            String[] pause = raw.command("HGET", "{hf:0}:s", "@").toString().split(" ", -1);
            assertThat(Duration.ofMillis(Long.parseLong(pause[3]))).hasHours(1);
            assertThat(lease).isNotDone();
            lease.cancel(false);
          });
    }
  }

  @Test
  void longestTtlProperty_overridesTheAddress() {
    try (RedisServer redis = RedisServer.builder().firstStart().start();
        var raw = redis.raw()) {
      runner(redis)
          .withPropertyValues(
              "holdfast.redis.longest-ttl=0", "holdfast.url=" + redis.uri() + "?longestTtl=1h")
          .run(context -> {
            try (var lease = context.getBean(LockClient.class).lock("n").acquire()) {
              assertThat(raw.command("TYPE", "{hf:0}:g")).isEqualTo("none");
            }
          });
    }
  }

  @Test
  void sessionTtlAboveLongestTtl_starts() {
    try (RedisServer redis = RedisServer.start()) {
      runner(redis)
          .withPropertyValues("holdfast.redis.longest-ttl=10s")
          .run(context ->
              assertThat(context.getBean(LockClient.class).lock("n").tryAcquire(Duration.ZERO))
                  .get()
                  .satisfies(Lease::close));
    }
  }

  @Test
  void invalidLongestTtl_failsStartup() {
    try (RedisServer redis = RedisServer.start()) {
      assertFails(
          runner(redis).withPropertyValues("holdfast.redis.longest-ttl=-1s"),
          "holdfast.redis.longest-ttl is negative");
      assertFails(
          runner(redis)
              .withPropertyValues(
                  "holdfast.redis.longest-ttl=30s", "holdfast.redis.layout=redisson"),
          "longestTtl cannot be combined with layout=redisson");
    }
  }

  private static void assertFails(ApplicationContextRunner runner, String message) {
    runner.run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
  }

  @Test
  void credentialsSupplierBean_overridesThePassword() {
    try (RedisServer redis = RedisServer.builder().password("current").start()) {
      runner(redis)
          .withPropertyValues("spring.data.redis.password=expired")
          .withBean(CredentialsSupplier.class, () -> () -> Credentials.ofPassword("current"))
          .run(context ->
              assertThat(LockHealth.of(context.getBean(LockClient.class)).up()).isTrue());
    }
  }
}
