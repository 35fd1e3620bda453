package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * Locks work inside a Redis transaction or pipeline, where Spring Data Redis commands return null.
 */
class RedisTransactionAndPipelineTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}

  /**
   * Acquires a free lock and fails to acquire a held one, while Spring Data Redis defers its
   * replies in a transaction or pipeline.
   */
  private record LockingCallback(LockClient locks, boolean transaction)
      implements SessionCallback<Object> {
    @Override
    @SuppressWarnings("unchecked")
    public <K, V> List<Object> execute(RedisOperations<K, V> operations)
        throws DataAccessException {
      RedisOperations<String, String> redis = (RedisOperations<String, String>) operations;
      if (transaction) {
        redis.multi();
      }
      assertThat(redis.opsForValue().setIfAbsent("key", "value")).isNull();
      try (Lease lease = locks.lock("free").acquire(TIMEOUT)) {
        assertThat(lease.isHeld()).isTrue();
        assertThat(locks.lock("taken").tryAcquire(Duration.ZERO)).isEmpty();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      return transaction ? redis.exec() : null;
    }
  }

  @Test
  void locks_workInsideTransactionsAndPipelines() throws Exception {
    try (RedisServer redis = RedisServer.start();
        Instance instance = Instance.start(Application.class, redis);
        LockClient other = LockClient.connect(redis.uri());
        Lease busy = other.lock("taken").acquire(TIMEOUT)) {
      StringRedisTemplate template = instance.bean(StringRedisTemplate.class);
      LockClient locks = instance.bean(LockClient.class);
      assertThat(template.execute(new LockingCallback(locks, true))).isEqualTo(List.of(true));
      assertThat(template.executePipelined(new LockingCallback(locks, false)))
          .containsExactly(false);
      assertThat(busy.isHeld()).isTrue();
    }
  }
}
