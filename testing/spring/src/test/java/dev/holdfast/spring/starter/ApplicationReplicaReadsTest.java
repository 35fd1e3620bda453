package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import io.lettuce.core.ReadFrom;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Locks are acquired and inspected on the primary, even if the application reads from replicas. */
class ApplicationReplicaReadsTest {

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {
    @Bean
    LettuceConnectionFactory redisConnectionFactory(Environment environment) {
      RedisStaticMasterReplicaConfiguration servers =
          new RedisStaticMasterReplicaConfiguration(
              environment.getRequiredProperty("spring.data.redis.host"),
              environment.getRequiredProperty("spring.data.redis.port", Integer.class));
      servers.addNode("localhost", environment.getRequiredProperty("replica", Integer.class));
      return new LettuceConnectionFactory(
          servers, LettuceClientConfiguration.builder().readFrom(ReadFrom.REPLICA).build());
    }
  }

  @Test
  @Tag("slow")
  void lockRequests_goToThePrimary() throws Exception {
    try (RedisServer primary = RedisServer.start();
        RedisServer replica = RedisServer.builder().replicaOf(primary).start()) {
      primary.awaitReplicas(1);
      // Cut off replication; the replica keeps serving stale reads.
      try (RawRedis replicaConnection = replica.raw()) {
        replicaConnection.command("REPLICAOF", "localhost", "1");
      }
      String replicaPort = "replica=" + replica.port();
      try (Instance one = Instance.start(Application.class, primary, replicaPort);
          Instance other = Instance.start(Application.class, primary, replicaPort);
          Lease lease = one.bean(LockClient.class).lock("k").acquire(Duration.ofSeconds(20))) {
        StringRedisTemplate template = one.bean(StringRedisTemplate.class);
        template.opsForValue().set("key", "value");
        assertThat(template.hasKey("key")).as("the application reads from the replica").isFalse();
        assertThat(other.bean(LockClient.class).lock("k").isLocked()).isTrue();
        assertThat(other.bean(LockClient.class).lock("k").tryAcquire(Duration.ZERO)).isEmpty();
        assertThat(lease.isHeld()).isTrue();
      }
    }
  }
}
