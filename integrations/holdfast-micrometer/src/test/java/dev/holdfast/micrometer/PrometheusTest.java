package dev.holdfast.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Prometheus rejects a meter whose tag keys differ from those of an earlier meter with the same
 * name.
 */
class PrometheusTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final List<String> registrationFailures = new CopyOnWriteArrayList<>();

  private LockClient client(String store, Function<String, String> groups) {
    LockClient client = LockClient.connect("memory://PrometheusTest-" + store);
    new LockMetrics(registry, store, groups).watch(client);
    return client;
  }

  @Test
  void clientsWithAndWithoutGroups_shareARegistry() throws Exception {
    registry
        .config()
        .onMeterRegistrationFailed((id, reason) -> registrationFailures.add(id + ": " + reason));
    try (LockClient one = client("one", name -> LockMetrics.NO_GROUP);
        LockClient two = client("two", name -> "orders")) {
      one.lock("a").leaseTime(Duration.ofMillis(1)).acquire(TIMEOUT);
      try (Lease lease = two.lock("b").acquire(TIMEOUT)) {
        assertThat(two.lock("b").tryAcquire(Duration.ZERO)).isEmpty();
        assertThat(lease.isHeld()).isTrue();
      }

      String sampleFormat =
          "holdfast_lock_acquire_seconds_count{kind=\"lock\",lock=\"%s\",outcome=\"%s\"";
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(registry.scrape())
                  .contains(
                      sampleFormat.formatted("none", "acquired")
                          + ",store=\"one\",via=\"store\"} 1")
                  .contains(
                      sampleFormat.formatted("orders", "busy") + ",store=\"two\",via=\"none\"} 1"));
    }
    assertThat(registrationFailures).isEmpty();
  }

  @Test
  void pendingWait_isNotReportedAsAnError() throws Exception {
    ObservationRegistry observationRegistry = ObservationRegistry.create();
    observationRegistry
        .observationConfig()
        .observationHandler(new DefaultMeterObservationHandler(registry));
    LockObservations observations = new LockObservations(observationRegistry, "memory");
    try (LockClient client = LockClient.connect("memory://PrometheusTest-wait")) {
      Lease blockingLease = client.lock("k").acquire(TIMEOUT);
      CompletableFuture<Lease> waiting =
          observations.observe("k", client.lock("k").acquireAsync(TIMEOUT), null);

      assertThat(registry.scrape())
          .contains(
              "holdfast_lock_wait_active_seconds_count{outcome=\"unknown\",store=\"memory\"} 1")
          .doesNotContain("outcome=\"error\"");

      blockingLease.close();
      waiting.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).close();
      assertThat(registry.scrape())
          .contains(
              "holdfast_lock_wait_seconds_count"
                  + "{error=\"none\",outcome=\"acquired\",store=\"memory\"} 1")
          .contains(
              "holdfast_lock_wait_active_seconds_count{outcome=\"unknown\",store=\"memory\"} 0")
          .doesNotContain("outcome=\"error\"");
    }
  }
}
