package dev.holdfast.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisServer;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the meter values for every outcome of a request or lease. */
class LockMetricsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

  private LockClient client(String name, Function<String, String> groups) {
    LockClient client =
        LockClient.builder("memory://LockMetricsTest-" + name)
            .sessionTtl(Duration.ofSeconds(6))
            .connect();
    new LockMetrics(registry, "memory", groups).watch(client);
    return client;
  }

  private Timer acquireTimer(String outcome, String via) {
    return registry
        .get("holdfast.lock.acquire")
        .tags("store", "memory", "kind", "lock", "lock", "none", "outcome", outcome, "via", via)
        .timer();
  }

  private Timer holdTimer(String outcome) {
    return registry.get("holdfast.lock.hold").tags("kind", "lock", "outcome", outcome).timer();
  }

  private double sumOfGauges(String name) {
    return registry.get(name).gauges().stream().mapToDouble(it -> it.value()).sum();
  }

  private double lockGauge(String name) {
    return registry.get(name).tag("kind", "lock").gauge().value();
  }

  @Test
  void manyLockNames_addNoMeters() throws Exception {
    try (LockClient client = client("names", name -> LockMetrics.NO_GROUP)) {
      final int before = registry.getMeters().size();
      for (int i = 1; i <= 20_000; i++) {
        client.lock("order:" + i).acquire(TIMEOUT).close();
        if (i % 5_000 == 0) {
          // Let the metrics listener catch up, because the client drops events if a listener falls
          // too far behind.
          int released = i;
          await().atMost(TIMEOUT).until(() -> holdTimer("released").count() == released);
        }
      }

      assertThat(registry.getMeters()).hasSize(before);
      assertThat(acquireTimer("acquired", "store").count()).isEqualTo(20_000);
      await().atMost(TIMEOUT).until(() -> sumOfGauges("holdfast.lock.held") == 0);
      assertThat(sumOfGauges("holdfast.lock.waiting")).isZero();
    }
  }

  @Test
  void meters_existFromTheStart_withConsistentTagKeys() {
    try (LockClient client = client("start", name -> "all")) {
      assertThat(acquireTimer("error", "none").count()).isZero();
      assertThat(reclaims(LockMetrics.NO_GROUP)).isZero();
      assertThat(registry.get("holdfast.session.losses").tag("reason", "store-said").counter())
          .isNotNull();
      registry.getMeters().stream()
          .collect(Collectors.groupingBy(it -> it.getId().getName()))
          .forEach((name, meters) ->
              assertThat(meters.stream().map(LockMetricsTest::tagKeys).distinct())
                  .as(name)
                  .hasSize(1));
      assertThat(client.status().held()).isEmpty();
    }
  }

  @Test
  @Tag("slow")
  void leasesKeptThroughARestartOfRedis_areCountedAsReclaims() throws Exception {
    try (RedisServer redis = RedisServer.start();
        LockClient client = LockClient.connect(redis.uri())) {
      new LockMetrics(registry, "redis", name -> name.split(":", -1)[0]).watch(client);
      try (Lease first = client.lock("order:1").acquire(TIMEOUT);
          Lease second = client.lock("order:2").acquire(TIMEOUT);
          Lease third = client.lock("job:1").acquire(TIMEOUT)) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(reclaims("job")).isZero());

        assertThat(pausedSeconds()).isZero();

        redis.restartWithoutData();

        await().atMost(TIMEOUT).until(() -> reclaims("order") == 2 && reclaims("job") == 1);
        assertThat(List.of(first, second, third)).allMatch(Lease::isHeld);
        await().atMost(TIMEOUT).until(() -> pausedSeconds() > 0);
        assertThat(reclaims(LockMetrics.NO_GROUP)).isZero();
      }
    }
  }

  private double pausedSeconds() {
    return registry.get("holdfast.store.paused").counter().count();
  }

  private double reclaims(String group) {
    Counter counter =
        registry.find("holdfast.lock.reclaims").tags("kind", "lock", "lock", group).counter();
    return counter == null ? Double.NaN : counter.count();
  }

  private static Set<String> tagKeys(Meter meter) {
    return meter.getId().getTags().stream().map(it -> it.getKey()).collect(Collectors.toSet());
  }

  @Test
  void expiryCancellationAndReentry_areCountedByOutcome() throws Exception {
    try (LockClient client = client("ends", name -> LockMetrics.NO_GROUP)) {
      DistributedLock lock = client.lock("k");
      lock.lock();
      try {
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
      } finally {
        lock.unlock();
      }
      Lease expiring = client.lock("e").leaseTime(Duration.ofMillis(50)).acquire(TIMEOUT);
      await().atMost(TIMEOUT).until(() -> holdTimer("lost").count() == 1);
      assertThat(expiring.isHeld()).isFalse();
      Lease held = lock.acquire(TIMEOUT);
      assertThat(lock.tryAcquire(Duration.ZERO)).isEmpty();
      CompletableFuture<Lease> waiting = lock.acquireAsync(TIMEOUT);
      await().atMost(TIMEOUT).until(() -> lockGauge("holdfast.lock.waiting") == 1);
      await().atMost(TIMEOUT).until(() -> lockGauge("holdfast.lock.held") == 1);
      assertThat(registry.get("holdfast.lock.held.oldest").timeGauge().value()).isNotNegative();
      waiting.cancel(true);
      CompletableFuture<Lease> next = lock.acquireAsync(TIMEOUT);
      held.close();
      next.join().close();

      // The reentrant acquisition is not counted as a request.
      await().atMost(TIMEOUT).until(() -> acquireTimer("acquired", "store").count() == 3);
      await().atMost(TIMEOUT).until(() -> acquireTimer("acquired", "local").count() == 1);
      await().atMost(TIMEOUT).until(() -> acquireTimer("cancelled", "none").count() == 1);
      assertThat(acquireTimer("busy", "none").count()).isEqualTo(1);
      await().atMost(TIMEOUT).until(() -> holdTimer("released").count() == 3);
      assertThat(holdTimer("lost").count()).isEqualTo(1);
      assertThat(registry.get("holdfast.lock.handoffs").tag("via", "local").counter().count())
          .isEqualTo(1);
      assertThat(registry.get("holdfast.session.validity").timeGauge().value()).isPositive();
      await()
          .atMost(TIMEOUT)
          .until(() ->
              registry.get("holdfast.session.renewals").tag("outcome", "success").timer().count()
                  > 0);
      await().atMost(TIMEOUT).until(() -> sumOfGauges("holdfast.lock.held") == 0);
      await().atMost(TIMEOUT).until(() -> sumOfGauges("holdfast.lock.waiting") == 0);
    }
    assertThat(sumOfGauges("holdfast.lock.held")).isZero();
  }

  @Test
  void lockNameGroup_becomesTheLockTag() throws Exception {
    try (LockClient client = client("groups", name -> name.substring(0, name.indexOf(':')))) {
      client.lock("order:1").acquire(TIMEOUT).close();
      client.lock("order:2").acquire(TIMEOUT).close();
      await()
          .atMost(TIMEOUT)
          .until(() ->
              registry.get("holdfast.lock.acquire").tags("lock", "order").timer().count() == 2);
      assertThat(
              registry
                  .get("holdfast.lock.hold")
                  .tags("lock", "order", "outcome", "lost")
                  .timer()
                  .count())
          .isZero();
    }
  }
}
