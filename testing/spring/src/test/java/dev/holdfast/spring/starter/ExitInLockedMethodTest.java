package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

/**
 * {@code System.exit} blocks until Spring's shutdown hook has finished. If a locked method calls
 * it, the hook must not wait for that method, or the two would deadlock.
 */
@Tag("slow")
class ExitInLockedMethodTest {

  @ImportAutoConfiguration(HoldfastAutoConfiguration.class)
  public static class Job {
    @Locked("job")
    public void run() {
      System.exit(7);
    }

    public static void main(String[] arguments) {
      new SpringApplicationBuilder(Job.class)
          .web(WebApplicationType.NONE)
          .run(arguments)
          .getBean(Job.class)
          .run();
    }
  }

  @Test
  void systemExit_doesNotHang_andLeavesTheLeaseToExpire() {
    try (RedisServer redis = RedisServer.start();
        LockClient other = LockClient.connect(redis.uri());
        LineProcess job =
            ChildJvm.of(
                    Job.class, "--holdfast.url=" + redis.uri(), "--holdfast.shutdown-timeout=1h")
                .start()) {
      assertThat(job.awaitExit(Duration.ofSeconds(100))).isEqualTo(7);
      assertThat(other.lock("job").isLocked()).isTrue();
    }
  }
}
