package dev.holdfast.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.boot.store.LockHealth;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.testing.LogCapture;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Each property takes effect, and an invalid value is reported at startup. */
class PropertiesTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final ApplicationContextRunner RUNNER = TestContexts.runner();

  @Test
  void holdfastDisabled_configuresNoBeans() {
    RUNNER
        .withPropertyValues("holdfast.enabled=false")
        .run(context ->
            assertThat(context)
                .doesNotHaveBean(LockClient.class)
                .doesNotHaveBean(LockedAdvisor.class)
                .doesNotHaveBean(LocksEndpoint.class));
  }

  @Test
  void clientName_defaultsToTheApplicationName() {
    RUNNER
        .withPropertyValues("spring.application.name=orders")
        .run(context -> assertThat(TestContexts.client(context).name()).isEqualTo("orders"));
    RUNNER
        .withPropertyValues("spring.application.name=orders", "holdfast.client-name=shop")
        .run(context -> assertThat(TestContexts.client(context).name()).isEqualTo("shop"));
  }

  @Test
  void longClientName_isTruncated() {
    RUNNER
        .withPropertyValues("spring.application.name=" + "a".repeat(129))
        .run(context -> assertThat(TestContexts.client(context).name()).hasSize(128));
  }

  @Test
  void keyPrefix_isPrependedToLockNames() {
    RUNNER
        .withBean(TestContexts.LockedService.class)
        .withPropertyValues("holdfast.key-prefix=shop:")
        .run(context ->
            assertThat(context.getBean(TestContexts.LockedService.class).name())
                .isEqualTo("shop:guarded"));
  }

  @Test
  void unreachableStore_failsStartupOnlyWithFailFast() throws IOException {
    // A port that is bound without listening refuses connections, and nobody else can take it.
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      assertFailsOnlyWithFailFast("127.0.0.1:" + reserved.getLocalPort());
    }
  }

  private static void assertFailsOnlyWithFailFast(String server) {
    ApplicationContextRunner unreachable =
        RUNNER.withPropertyValues(
            "holdfast.url=redis://" + server + "?connectTimeout=500ms&timeout=500ms");
    unreachable
        .withPropertyValues("holdfast.fail-fast=true")
        .run(context -> {
          assertThat(context).hasFailed();
          assertThat(TestContexts.analysis(context).getAction())
              .contains("holdfast.fail-fast=false");
          assertThat(TestContexts.analysis(context).getDescription()).contains(server);
        });
    unreachable.run(context -> {
      assertThat(context).hasNotFailed();
      LockHealth health = LockHealth.of(TestContexts.client(context));
      assertThat(health.up()).isFalse();
      assertThat(health.details()).containsEntry("session", "NONE").containsKey("reason");
    });
  }

  @Test
  void sessionTtl_isAppliedToTheClient_andValidatedAtStartup() {
    RUNNER
        .withPropertyValues("holdfast.session.ttl=5s")
        .run(context ->
            assertThat(TestContexts.client(context).sessionTtl()).isEqualTo(Duration.ofSeconds(5)));
    RUNNER
        .withPropertyValues("holdfast.session.ttl=5ms")
        .run(
            context -> assertThat(TestContexts.analysis(context).getDescription()).contains("TTL"));
  }

  @Test
  void maxBacklog_appliesToLockedMethods_andMustBePositive() {
    RUNNER
        .withBean(TestContexts.LockedService.class)
        .withPropertyValues("holdfast.max-backlog=1")
        .run(context -> {
          var lock = TestContexts.client(context).lock("crowded");
          try (Lease busy = lock.acquire(TIMEOUT)) {
            var waiting = lock.acquireAsync(TIMEOUT);
            assertThatThrownBy(() -> context.getBean(TestContexts.LockedService.class).run())
                .isInstanceOf(ClientOverloadedException.class);
            waiting.cancel(false);
          }
        });
    RUNNER
        .withPropertyValues("holdfast.max-backlog=0")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains("backlog must be at least 1"));
  }

  @Test
  void leakThreshold_reportsALongHold_andMustNotBeNegative() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.lease.leak")) {
      RUNNER
          .withPropertyValues("holdfast.leak-threshold=100ms")
          .run(context -> {
            try (Lease held = TestContexts.client(context).lock("leaked").acquire(TIMEOUT)) {
              Awaitility.await()
                  .atMost(TIMEOUT)
                  .until(() -> warnings.messages().toString().contains("'leaked'"));
            }
          });
    }
    RUNNER
        .withPropertyValues("holdfast.leak-threshold=-1s")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription()).contains("leak-threshold"));
  }

  @Test
  void defaultWait_appliesToLockedMethods_andMustNotBeNegative() {
    RUNNER
        .withBean(TestContexts.LockedService.class)
        .withPropertyValues("holdfast.default-wait=0")
        .run(context -> {
          try (Lease busy = TestContexts.client(context).lock("guarded-too").acquire(TIMEOUT)) {
            assertThatThrownBy(() -> context.getBean(TestContexts.LockedService.class).run())
                .isInstanceOf(LockNotAcquiredException.class);
            assertThat(busy.isHeld()).isTrue();
          }
        });
    RUNNER
        .withPropertyValues("holdfast.default-wait=-1s")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains("holdfast.default-wait"));
  }

  @Test
  void lockedSettings_comeFromProperties() {
    RUNNER
        .withPropertyValues(
            "holdfast.shutdown-timeout=3s",
            "holdfast.spring.order=7",
            "holdfast.spring.warn-on-unproxied=false")
        .run(context -> {
          assertThat(context.getBean(LockedSettings.class))
              .isEqualTo(
                  new LockedSettings("", Duration.ofSeconds(30), 7, false, Duration.ofSeconds(3)));
          assertThat(context.getBean(LockedAdvisor.class).getOrder()).isEqualTo(7);
        });
    RUNNER.run(context ->
        assertThat(context.getBean(LockedAdvisor.class).getOrder())
            .isEqualTo(LockedSettings.DEFAULT_ORDER));
  }

  @Test
  void defaultRelease_isAfterTheMethod_unlessConfigured() {
    RUNNER.run(context ->
        assertThat(context.getBean(ReleaseSettings.class)).isEqualTo(ReleaseSettings.defaults()));
    RUNNER
        .withPropertyValues("holdfast.default-release=after-transaction")
        .run(context ->
            assertThat(context.getBean(ReleaseSettings.class).defaultRelease())
                .isEqualTo(Release.AFTER_TRANSACTION));
    RUNNER
        .withPropertyValues("holdfast.default-release=default")
        .run(
            context -> assertThat(context).getFailure().hasStackTraceContaining("default-release"));
  }

  @Test
  void cancellationTimeout_comesFromItsProperty() {
    RUNNER
        .withPropertyValues("holdfast.cancellation-timeout=5s")
        .run(context ->
            assertThat(context.getBean(ReleaseSettings.class).cancellationTimeout()).hasSeconds(5));
    RUNNER
        .withPropertyValues("holdfast.cancellation-timeout=-1s")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription())
                .contains("holdfast.cancellation-timeout"));
  }

  @Test
  void longestTtl_isIgnoredInMemory_becauseTestsSubstituteItForRedis() {
    TestContexts.runner()
        .withPropertyValues("holdfast.redis.longest-ttl=10s")
        .run(context -> assertThat(TestContexts.client(context).store()).startsWith("memory:"));
  }

  @Test
  void minReplicas_requireRedis() {
    RUNNER
        .withPropertyValues(
            "holdfast.redis.min-replicas=1", "holdfast.redis.min-replicas-timeout=100ms")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription()).contains("minReplicas"));
  }

  @Test
  void invalidValue_failsStartup() {
    RUNNER
        .withPropertyValues("holdfast.metrics.lock-names=some")
        .withBean(MeterRegistry.class, SimpleMeterRegistry::new)
        .run(context -> assertThat(context).hasFailed());
    RUNNER
        .withPropertyValues("holdfast.url=nothing://here")
        .run(context ->
            assertThat(TestContexts.analysis(context).getDescription()).contains("nothing"));
  }

  @Test
  void durationWithoutAUnit_meansMilliseconds_withAWarning() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      RUNNER
          .withPropertyValues(
              "holdfast.shutdownTimeout=20", "holdfast.default-wait=0", "holdfast.session.ttl=5s")
          .run(context ->
              assertThat(context.getBean(LockedSettings.class).shutdownTimeout()).hasMillis(20));
      assertThat(warnings.messages())
          .singleElement()
          .asString()
          .contains("holdfast.shutdown-timeout", "20s");
    }
  }
}
