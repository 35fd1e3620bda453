package dev.holdfast.spring.boot.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.TestContexts;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** {@code holdfast.previous-url}. */
class PreviousUrlTest {

  private static final String PREVIOUS = "memory://PreviousUrlTest";
  private static final ApplicationContextRunner RUNNER =
      TestContexts.runner().withPropertyValues("holdfast.url=memory://PreviousUrlTest-next");

  static class WithPermits {
    @Locked(name = "a", permits = "2")
    public void run() {}
  }

  private static void assertLocksPreviousStore(AssertableApplicationContext context)
      throws InterruptedException {
    try (LockClient old = LockClient.connect(PREVIOUS);
        Lease _ = TestContexts.client(context).lock("a").acquire(Duration.ofSeconds(30))) {
      assertThat(old.lock("a").tryAcquire(Duration.ZERO)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"previous-url", "previousUrl", "previous_url"})
  void property_locksThePreviousStoreToo(String name) {
    RUNNER
        .withPropertyValues("holdfast." + name + "=" + PREVIOUS)
        .run(PreviousUrlTest::assertLocksPreviousStore);
  }

  @ParameterizedTest
  @ValueSource(strings = {"HOLDFAST_PREVIOUS_URL", "HOLDFAST_PREVIOUSURL"})
  void variable_locksThePreviousStoreToo(String name) {
    var variables =
        new SystemEnvironmentPropertySource("test-systemEnvironment", Map.of(name, PREVIOUS));
    RUNNER
        .withInitializer(it -> it.getEnvironment().getPropertySources().addFirst(variables))
        .run(PreviousUrlTest::assertLocksPreviousStore);
  }

  @ParameterizedTest
  @CsvSource({
    "previous-url=redis://app:s3cret/x@host, holdfast.previous-url is invalid",
    "previous-url=consul://app:s3cret@host, There is no store for the scheme",
    "previous.url=redis://app:s3cret@host, is unknown",
    "previus-url=redis://app:s3cret@host, is unknown",
    "pervious-url=redis://app:s3cret@host, is unknown",
    "previous-ulr=redis://app:s3cret@host, is unknown",
    "redis.previous-url=redis://app:s3cret@host, is unknown",
    "previous-store=redis://app:s3cret@host, is unknown"
  })
  void mistake_failsStartupWithoutTheSecret(String property, String message) {
    RUNNER
        .withPropertyValues("holdfast." + property)
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains(message)
                .doesNotContain("s3cret"));
  }

  @Test
  void refusedMove_failsStartup_withoutFailFast() {
    RUNNER
        .withPropertyValues("holdfast.url=" + PREVIOUS, "holdfast.previous-url=" + PREVIOUS)
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains("lead to the same locks"));
  }

  @Test
  void properties_doNotPrintTheSecret() {
    RUNNER
        .withBean(HoldfastConnectionDetails.class, () -> () -> "memory://PreviousUrlTest-details")
        .withPropertyValues("holdfast.previous-url=jdbc:postgresql://db/a?password=s3cret")
        .run(context ->
            assertThat(context.getBean(HoldfastProperties.class).toString())
                .doesNotContain("s3cret"));
  }

  @Test
  void permits_failStartup() {
    RUNNER
        .withPropertyValues("holdfast.previous-url=" + PREVIOUS)
        .withBean(WithPermits.class)
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains("cannot use permits"));
  }
}
