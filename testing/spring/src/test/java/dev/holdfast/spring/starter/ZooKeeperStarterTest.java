package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("slow")
class ZooKeeperStarterTest {

  static class Job {
    @Locked("job")
    public boolean run(BooleanSupplier work) {
      return work.getAsBoolean();
    }
  }

  @Test
  void lockedMethod_holdsItsLockInZooKeeper() {
    try (ZooKeeperNode server = ZooKeeperNode.start()) {
      String url = server.uri() + "?connectTimeout=30s&timeout=10s";
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class))
          .withUserConfiguration(Job.class)
          .withPropertyValues("holdfast.url=" + url)
          .run(context -> {
            try (LockClient other = LockClient.connect(url)) {
              assertThat(context.getBean(Job.class).run(other.lock("job")::tryLock)).isFalse();
              other.lock("job").acquire(Duration.ofSeconds(30)).close();
            }
          });
    }
  }
}
