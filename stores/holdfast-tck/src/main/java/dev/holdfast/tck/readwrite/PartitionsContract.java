package dev.holdfast.tck.readwrite;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.Partitions;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Partition groups, which need the store to list every reader with its note and token. */
@ExtendWith(ContractExtension.class)
final class PartitionsContract {

  private static final int COUNT = 6;
  private static final Duration RECOVERY = Duration.ofSeconds(40);

  private final ContractFixture fixture;
  private final Map<Integer, Partition> latest = new ConcurrentHashMap<>();
  private final List<String> overlaps = new CopyOnWriteArrayList<>();

  PartitionsContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  @Needs(Capability.UNITS)
  void members_shareThePartitions_refuseAnotherCount_andHandOverWhenTheyLeave() {
    try (Partitions staying = start(fixture.client())) {
      try (Partitions leaving = start(fixture.client())) {
        awaitShares(staying, leaving);
        assertThatThrownBy(() -> fixture.client().partitions(fixture.name(), 7).start(this::work))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("running with 6");
      }
      awaitShares(staying);
    }
    assertThat(overlaps).isEmpty();
  }

  @Test
  @Needs(Capability.UNITS)
  void disconnectedMember_isReplaced_andReturns() {
    FaultyNetwork network = fixture.network();
    try (Partitions connected = start(fixture.client());
        Partitions disconnected = start(fixture.client(network))) {
      awaitShares(connected, disconnected);

      network.store().disconnect();
      awaitShares(connected);
      assertThat(disconnected.status().owned()).isEmpty();

      network.store().reconnect();
      awaitShares(connected, disconnected);
    }
    assertThat(overlaps).isEmpty();
  }

  @Test
  void storeWithoutReadLocks_refusesAtOnce() {
    assumeFalse(
        fixture.store().capabilities().contains(Capability.UNITS), "The store has read locks");

    assertThatThrownBy(() -> fixture.client().partitions(fixture.name(), COUNT))
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessageContaining("has no partitions");
  }

  private Partitions start(LockClient client) {
    return client.partitions(fixture.name(), COUNT).start(this::work);
  }

  private void work(Partition partition) throws InterruptedException {
    Partition previous = latest.put(partition.index(), partition);
    if (previous != null
        && (previous.lease().isHeld()
            || previous.lease().fencingToken() >= partition.lease().fencingToken())) {
      overlaps.add(partition.lease() + " followed " + previous.lease());
    }
    partition.sleep(Duration.ofDays(1));
  }

  private static void awaitShares(Partitions... members) {
    await("equal shares for " + members.length + " members")
        .atMost(RECOVERY)
        .until(() ->
            Stream.of(members)
                .allMatch(it -> it.status().owned().size() == COUNT / members.length));
  }
}
