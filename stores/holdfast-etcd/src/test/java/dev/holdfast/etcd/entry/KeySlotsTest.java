package dev.holdfast.etcd.entry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.etcd.EtcdEntry;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * A session reuses its numbered etcd keys (slots) for later requests. etcd indexes deleted keys
 * until compaction, so a new key per request would slow down a frequently acquired lock.
 */
class KeySlotsTest {

  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "n");

  private final KeySlots slots = new KeySlots(new Keys("hf"), 1);

  private static RequestId id(int number) {
    return new RequestId("r." + number);
  }

  @Test
  void eachRequest_keepsItsOwnKeyUntilReleased() {
    String first = slots.assign(LOCK, id(1));
    String second = slots.assign(LOCK, id(2));
    assertThat(second).isNotEqualTo(first);
    assertThat(slots.assign(LOCK, id(1))).isEqualTo(first);
    assertThat(slots.find(id(2))).contains(second);

    slots.release(id(1));
    slots.release(id(1));
    assertThat(slots.find(id(1))).isEmpty();
    assertThat(slots.assign(LOCK, id(3))).isEqualTo(first);
    assertThat(slots.assign(LOCK, id(4))).isNotIn(first, second);
  }

  @Test
  void repeatedAcquisitions_reuseOneKey() throws Exception {
    Set<String> keys = new HashSet<>();
    Set<Long> revisions = new HashSet<>();
    try (EtcdServer server = EtcdServer.start();
        LockClient client = LockClient.connect(server.uri());
        LockClient other = LockClient.connect(server.uri())) {
      DistributedLock lock = client.lock("n");
      for (int i = 0; i < 20; i++) {
        try (Lease lease = lock.acquire(WAIT)) {
          keys.add(EtcdEntry.of(lease).key());
          revisions.add(EtcdEntry.of(lease).createRevision());
          assertThat(other.lock("n").tryLock()).isFalse();
          assertThat(other.multiLock(other.lock("m"), other.lock("n")).tryLock()).isFalse();
        }
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
      }
      try (Lease first = other.lock("m").acquire(WAIT)) {
        assertThat(EtcdEntry.of(first).key()).endsWith(".0");
      }
      assertThat(keys).hasSize(1);
      assertThat(revisions).hasSize(20);
      // Only two sessions and two locks were used, so there are few keys.
      assertThat(server.raw().metric("etcd_debugging_mvcc_keys_total")).isLessThan(20);
    }
  }
}
