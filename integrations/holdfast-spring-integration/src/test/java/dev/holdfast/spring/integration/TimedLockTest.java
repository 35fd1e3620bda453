package dev.holdfast.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Tests the additions of Spring Integration 7: a TTL for each lock, and generic registry types. */
class TimedLockTest {

  private static final Duration SHORT = Duration.ofMillis(100);
  private static final Duration LONG = Duration.ofSeconds(20);

  private static final String URI = "memory://TimedLockTest-" + UUID.randomUUID();

  @Configuration(proxyBeanMethods = false)
  static class Application {

    @Bean
    LockClient lockClient() {
      return LockClient.connect(URI);
    }

    @Bean
    HoldfastLockRegistry locks(LockClient client) {
      return new HoldfastLockRegistry(client, "test");
    }

    @Bean
    Worker worker(LockRegistry<DistributedLock> locks) {
      return new Worker(locks);
    }
  }

  record Worker(LockRegistry<DistributedLock> locks) {}

  @Test
  void renewalScheduler_keepsLockHeldBeyondItsTtl() throws Exception {
    try (LockClient client = LockClient.connect("memory:")) {
      HoldfastLockRegistry registry = new HoldfastLockRegistry(client, "test");
      registry.setRenewalTaskScheduler(new ThreadPoolTaskScheduler());
      DistributedLock lock = (DistributedLock) registry.obtain("a");
      assertThat(lock.tryLock(LONG, SHORT)).isTrue();
      assertThat(client.lock("test:a").tryAcquire(SHORT.multipliedBy(3))).isEmpty();
      lock.unlock();
    }
  }

  @Test
  void reentry_extendsTheTtl_andNeverShortensIt() throws Exception {
    Duration oneSecond = Duration.ofSeconds(1);
    try (LockClient client = LockClient.connect("memory:")) {
      DistributedLock lock = (DistributedLock) new HoldfastLockRegistry(client, "test").obtain("a");
      assertThat(lock.tryLock(LONG, oneSecond)).isTrue();
      assertThat(lock.tryLock(LONG, LONG)).isTrue();
      assertThat(lock.tryLock(LONG, SHORT)).isTrue();
      assertThat(client.lock("test:a").tryAcquire(oneSecond.plus(SHORT))).isEmpty();
    }
  }

  @Test
  void reentryThatNeedsNoExtension_stillNoticesALostLock() throws Exception {
    DistributedLock lock;
    try (LockClient client = LockClient.connect("memory:")) {
      lock = (DistributedLock) new HoldfastLockRegistry(client, "test").obtain("a");
      assertThat(lock.tryLock(LONG, Duration.ofHours(1))).isTrue();
    }

    assertThatThrownBy(() -> lock.tryLock(LONG, SHORT)).hasMessageContaining("has lost the lock");
  }

  @Test
  void negativeWait_meansNoWait() throws Exception {
    try (LockClient client = LockClient.connect("memory:")) {
      DistributedLock lock = (DistributedLock) new HoldfastLockRegistry(client, "test").obtain("a");
      assertThat(lock.tryLock(LONG.negated(), LONG)).isTrue();
      lock.unlock();
    }
  }

  @Test
  void timedLockFromAnInjectedRegistry_expires() throws Exception {
    try (var context = new AnnotationConfigApplicationContext(Application.class);
        LockClient other = LockClient.connect(URI)) {
      DistributedLock lock = context.getBean(Worker.class).locks().obtain("a");

      lock.lock(LONG);
      try {
        assertThat(other.lock("test:a").tryAcquire(SHORT)).isEmpty();
      } finally {
        lock.unlock();
      }

      assertThat(lock.tryLock(LONG, SHORT)).isTrue();
      assertThat(other.lock("test:a").tryAcquire(LONG)).isPresent();
      assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
      assertThat(lock.tryLock(SHORT, LONG)).isFalse();
      assertThatThrownBy(() -> lock.lock(Duration.ZERO))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
