package dev.holdfast.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Application tests use an in-memory store instead of the configured one, unless they opt out. */
class MemoryLocksTest {

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  MemoryLocksAutoConfiguration.class, HoldfastAutoConfiguration.class))
          .withPropertyValues("holdfast.url=memory://application-store");

  @Test
  void eachContext_hasItsOwnInMemoryStore() {
    runner.run(one ->
        runner.run(other ->
            assertThat(one.getBean(LockClient.class).store())
                .startsWith("memory://test-")
                .isNotEqualTo(other.getBean(LockClient.class).store())));
  }

  @Test
  void applicationsDatabase_isReplacedToo() {
    runner
        .withPropertyValues("holdfast.url=", "holdfast.store=jdbc", "holdfast.jdbc.table-prefix=a")
        .run(context ->
            assertThat(context.getBean(LockClient.class).store()).startsWith("memory://test-"));
  }

  @Test
  void partitions_allRunInTheContext() {
    runner.run(context -> {
      CountDownLatch workers = new CountDownLatch(3);
      context
          .getBean(HoldfastTemplate.class)
          .partitions("outbox", 3)
          .start(partition -> {
            workers.countDown();
            partition.sleep(Duration.ofDays(1));
          });
      assertThat(workers.await(30, TimeUnit.SECONDS)).isTrue();
    });
  }

  @Test
  void previousStore_isIgnored() {
    runner
        .withPropertyValues("holdfast.previous-url=absent://store")
        .run(context -> assertThat(context.getBean(LockClient.class).semaphore("a")).isNotNull());
  }

  @Test
  void propertyOrConnectionDetails_overrideTheInMemoryStore() {
    runner
        .withPropertyValues("holdfast.test.memory=false")
        .run(context ->
            assertThat(context.getBean(LockClient.class).store())
                .isEqualTo("memory://application-store"));
    runner
        .withBean(HoldfastConnectionDetails.class, () -> () -> "memory://custom-store")
        .run(context ->
            assertThat(context.getBean(LockClient.class).store())
                .isEqualTo("memory://custom-store"));
  }
}
