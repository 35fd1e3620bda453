package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class ApplicationTest {

  // Stopped when this JVM exits, after the application has shut down.
  private static final RedisServer REDIS = RedisServer.start();

  @Autowired private Orders orders;
  @Autowired private LockClient locks;

  @DynamicPropertySource
  static void redisProperties(DynamicPropertyRegistry properties) {
    properties.add("spring.data.redis.host", REDIS::host);
    properties.add("spring.data.redis.port", REDIS::port);
  }

  @Test
  void payment_locksItsOrder_inTheConfiguredRedis() throws Exception {
    assertThat(orders.pay("42")).startsWith("order 42 is paid under token ");
    try (LockClient otherClient = LockClient.connect(REDIS.uri());
        Lease busy = otherClient.lock("order:42").acquire(Duration.ofSeconds(10))) {
      assertThat(locks.lock("order:42").isLocked()).isTrue();
      assertThatThrownBy(() -> orders.pay("42")).isInstanceOf(LockNotAcquiredException.class);
      assertThat(orders.pay("43")).startsWith("order 43 is paid");
      assertThat(busy.isHeld()).isTrue();
    }
  }
}
