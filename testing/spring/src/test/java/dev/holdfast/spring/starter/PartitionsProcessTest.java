package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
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

/** An application whose only work is a partition, and whose main method returns. */
@Tag("slow")
class PartitionsProcessTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @ImportAutoConfiguration(HoldfastAutoConfiguration.class)
  public static class Feed {
    Feed(HoldfastTemplate holdfast) {
      holdfast
          .partitions("feed", 1)
          .start(partition -> {
            System.out.println("working");
            partition.sleep(Duration.ofDays(1));
            holdfast.lock("last").run(() -> System.out.println("last step"));
          });
    }

    public static void main(String[] arguments) {
      new SpringApplicationBuilder(Feed.class).web(WebApplicationType.NONE).run(arguments);
    }
  }

  @Test
  void application_runsUntilSigterm_andThenHandsOver() {
    try (RedisServer redis = RedisServer.start();
        LockClient other = LockClient.connect(redis.uri());
        LineProcess feed =
            ChildJvm.of(Feed.class, "--holdfast.url=" + redis.uri(), "--holdfast.session.ttl=10m")
                .start()) {
      feed.await("working", TIMEOUT);
      feed.terminate();

      feed.await("last step", TIMEOUT);
      assertThat(feed.awaitExit(TIMEOUT)).isEqualTo(143);
      assertThat(other.lock("feed/0").isLocked()).isFalse();
      assertThat(other.lock("feed/members").inspect().holders()).isEmpty();
    }
  }
}
