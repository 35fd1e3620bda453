package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The properties that save round trips reach the client, and show in the startup line. */
class ReleasePropertiesTest {

  private static final ApplicationContextRunner RUNNER =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(HoldfastAutoConfiguration.class));

  @RegisterExtension final LogCapture log = LogCapture.inEachTest("dev.holdfast.spring");

  @ParameterizedTest
  @CsvSource({
    "'', 1h, true",
    "&lockCache=1h, '', true",
    "&lockCache=1h, 0, false",
    "'', '', false"
  })
  void lockCache_comesFromTheProperty_orElseTheAddress(
      String option, String property, boolean cached) {
    String url = "memory://" + UUID.randomUUID() + "?ttl=1h";
    RUNNER
        .withPropertyValues("holdfast.url=" + url + option, "holdfast.lock-cache=" + property)
        .run(context -> {
          context.getBean(LockClient.class).lock("n").acquire().close();
          try (LockClient other = LockClient.connect(url)) {
            assertThat(other.lock("n").isLocked()).isEqualTo(cached);
          }
        });
    boolean overridden = !option.isEmpty() && !property.isEmpty();
    assertThat(log.lines())
        .hasSize(overridden ? 2 : 1)
        .last()
        .asString()
        .contains(cached ? "lock cache 1h." : "TTL 1h.");
    assertThat(log.lines().get(0).contains("overrides the option lockCache=1h"))
        .isEqualTo(overridden);
  }

  @Test
  void asyncRelease_doesNotWaitForTheStore() {
    try (RedisServer redis = RedisServer.start()) {
      RUNNER
          .withPropertyValues("holdfast.url=" + redis.uri(), "holdfast.release=async")
          .run(context -> {
            Lease lease = context.getBean(LockClient.class).lock("n").acquire();
            redis.pause();
            try {
              // A synchronous release would throw ReleaseUnknownException.
              assertThatCode(lease::close).doesNotThrowAnyException();
            } finally {
              redis.resume();
            }
          });
    }
    assertThat(log.lines()).singleElement().asString().contains(", asynchronous release.");
  }
}
