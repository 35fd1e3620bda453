package dev.holdfast.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientStatus;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.testing.LogCapture;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The gauges of partition groups, and the effect of a group on the other gauges. */
class PartitionGaugesTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final PartitionWorker IDLE = partition -> partition.sleep(Duration.ofHours(1));

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final String address = "memory://PartitionGaugesTest-" + UUID.randomUUID();
  private final LockClient client = LockClient.connect(address);

  @AfterEach
  void closeClient() {
    client.close();
  }

  private void watch() {
    new LockMetrics(registry, "memory").watch(client);
  }

  private Partitions start(String group, int count) {
    return client.partitions(group, count).start(IDLE);
  }

  /** Returns -1 if there is no such gauge. */
  private int value(String meter, String group) {
    Gauge gauge =
        registry.find("holdfast.partitions." + meter).tag("partition.group", group).gauge();
    return gauge == null ? -1 : (int) gauge.value();
  }

  private void awaitGauges(String group, int configured, int owned, int failing, int members) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(Stream.of("configured", "owned", "failing", "members"))
                .map(meter -> value(meter, group))
                .containsExactly(configured, owned, failing, members));
  }

  private double oldestLease() {
    return registry.get("holdfast.lock.held.oldest").timeGauge().value();
  }

  private void awaitHeldLocks(int count) {
    Gauge held = registry.get("holdfast.lock.held").tag("kind", "lock").gauge();
    await().atMost(TIMEOUT).until(() -> held.value() == count);
  }

  @Test
  void stubThatKnowsNoPartitions_keepsTheOtherGauges() {
    ClientStatus status = new ClientStatus(List.of(), List.of(), List.of());
    LockClient stub =
        (LockClient)
            Proxy.newProxyInstance(
                LockClient.class.getClassLoader(),
                new Class<?>[] {LockClient.class},
                (proxy, method, arguments) -> method.getName().equals("status") ? status : null);
    SimpleMeterRegistry meters = new SimpleMeterRegistry();

    new LockMetrics(meters, "stub").watch(stub);

    assertThat(meters.get("holdfast.lock.held").gauge().value()).isZero();
  }

  @Test
  void twoMembersOfOneClient_areAddedUp_andReadZeroOnceTheyHaveLeft() {
    watch();
    try (LockClient other = LockClient.connect(address)) {
      other.partitions("outbox", 6).start(IDLE);
      Partitions first = start("outbox", 6);
      Partitions second = start("outbox", 6);
      awaitGauges("outbox", 6, 4, 0, 3);

      first.close();
      awaitGauges("outbox", 6, 3, 0, 2);

      second.close();
      awaitGauges("outbox", 0, 0, 0, 0);
    }
    start("outbox", 2);
    await().atMost(TIMEOUT).until(() -> value("configured", "outbox") == 2);
  }

  @Test
  void groupThatRunsBeforeWatch_isExportedWithItsFailingWorker() {
    String group = "a \"b\"\n";
    client
        .partitions(group, 3)
        .start(partition -> {
          if (partition.index() == 1) {
            throw new IllegalStateException("expected by the test");
          }
          IDLE.run(partition);
        });
    watch();

    awaitGauges(group, 3, 2, 1, 1);
    assertThat(registry.scrape())
        .contains(
            "holdfast_partitions_failing{partition_group=\"a \\\"b\\\"\\n\",store=\"memory\"} 1");

    client.close();
    awaitGauges(group, 0, 0, 0, 0);
  }

  @Test
  void oldestLease_omitsOnlyTheLeasesOfMembers() throws InterruptedException {
    watch();
    start("jobs/eu", 2);
    awaitGauges("jobs/eu", 2, 2, 0, 1);
    awaitHeldLocks(3);

    assertThat(client.status().held())
        .map(ClientStatus.Held::since)
        .anyMatch(it -> it.toMillis() > 0);
    assertThat(oldestLease()).isZero();
    assertThat(registry.get("holdfast.lock.waiting").gauges()).allMatch(it -> it.value() == 0);

    for (DistributedLock own :
        List.of(
            client.lock("jobs/eu"),
            client.lock("jobs/eu/2"),
            client.readWriteLock("jobs/eu/members").readLock(),
            client.lock("jobs/0").note("member id=0123456789abcdef"))) {
      try (Lease lease = own.acquire(TIMEOUT)) {
        await(lease.name()).atMost(TIMEOUT).until(() -> oldestLease() > 0);
      }
      await().atMost(TIMEOUT).until(() -> oldestLease() == 0);
    }
  }

  @Test
  void groupsBeyondTheLimit_getMetersOnlyInPlaceOfGroupsThatWereLeft() {
    List<Partitions> members = new ArrayList<>();
    for (int i = 0; i < PartitionGauges.GROUPS_MAX; i++) {
      members.add(start("group" + i, 1));
    }
    watch();
    try (LogCapture log = LogCapture.of(LockMetrics.class.getName())) {
      Partitions extra = start("extra", 1);
      log.awaitMessageWith("no meters");
      assertThat(value("configured", "extra")).isEqualTo(-1);
      extra.close();
    }

    members.get(0).close();
    await().atMost(TIMEOUT).until(() -> value("configured", "group0") == 0);
    start("later", 1);

    await().atMost(TIMEOUT).until(() -> value("configured", "later") == 1);
    assertThat(value("configured", "group0")).isEqualTo(-1);
    assertThat(registry.get("holdfast.partitions.configured").gauges())
        .hasSize(PartitionGauges.GROUPS_MAX);
  }
}
