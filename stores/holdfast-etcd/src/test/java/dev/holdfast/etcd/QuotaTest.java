package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests locks when etcd has reached its storage quota. It then refuses puts and new leases, but
 * still renews, reads and deletes. This affects minimum holds ({@code atLeast}), which need a put
 * to move a lock's key between etcd leases. The loss reason {@code STORE_SAID} means that the store
 * reported the loss.
 */
@Tag("slow")
class QuotaTest {

  private static final Duration WAIT = Duration.ofSeconds(40);
  private static final Duration TTL = Duration.ofSeconds(9);

  private final EtcdServer server = EtcdServer.startWith("--quota-backend-bytes=2000000");
  private final RawEtcd raw = server.raw();

  @AfterEach
  void stop() {
    server.close();
  }

  private LockClient connect(Duration ttl) {
    return LockClient.connect(server.uri() + "?connectTimeout=30s&ttl=" + ttl.toSeconds() + "s");
  }

  private void exhaustQuota() {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1_000; i++) {
                raw.put("filler" + i, "x".repeat(30_000), 0);
              }
            })
        .isInstanceOf(UncheckedIOException.class);
    assertThat(raw.call("maintenance/alarm", "{}")).contains("NOSPACE");
  }

  private List<RawEtcd.StoredKey> lockKeys(String name) {
    return raw.keys("hf/lock/").stream().filter(stored -> stored.key().contains(name)).toList();
  }

  /**
   * Waits for a renewal that was sent after this call, and asserts that the lease is still held.
   */
  private static void awaitRenewal(Lease lease) {
    long unrenewedExpiryBoundNanos = System.nanoTime() + TTL.toNanos();
    await()
        .atMost(WAIT)
        .until(() ->
            !lease.isHeld()
                || System.nanoTime() + lease.remaining().toNanos() > unrenewedExpiryBoundNanos);
    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  @Tag("full")
  void quotaExceeded_onlyLeaseWithLongMinimumHoldIsLost() throws Exception {
    try (LockClient client = connect(TTL)) {
      Lease ordinaryLease = client.lock("plain").acquire(WAIT);
      Lease leaseWithRefusedMinimumHold = client.lock("refused").acquire(WAIT);
      Lease minimumHoldLease = client.lock("minimum").atLeast(TTL.plusSeconds(5)).acquire(WAIT);
      exhaustQuota();
      assertThatThrownBy(() -> leaseWithRefusedMinimumHold.holdAtLeast(TTL.plusSeconds(1)))
          .isInstanceOf(StoreRefusedException.class);

      await().atMost(WAIT).until(() -> !minimumHoldLease.isHeld());
      assertThat(minimumHoldLease.lossReason()).contains(LossReason.STORE_SAID);
      assertThat(lockKeys("minimum")).hasSize(1);
      await().atMost(WAIT).until(() -> lockKeys("minimum").isEmpty());

      awaitRenewal(ordinaryLease);
      assertThat(leaseWithRefusedMinimumHold.isHeld()).isTrue();
      ordinaryLease.close();
      leaseWithRefusedMinimumHold.close();
      assertThat(lockKeys("plain")).isEmpty();
      assertThat(lockKeys("refused")).isEmpty();
    }
  }

  @Test
  void releaseDuringMinimumHold_succeeds_andKeyIsDeletedWhenMinimumHoldEnds() throws Exception {
    try (LockClient client = connect(Duration.ofMinutes(10))) {
      Lease ordinaryLease = client.lock("plain").acquire(WAIT);
      Lease minimumHoldLease = client.lock("minimum").atLeast(Duration.ofSeconds(8)).acquire(WAIT);
      exhaustQuota();
      minimumHoldLease.close();
      assertThat(lockKeys("minimum")).hasSize(1);
      await().atMost(WAIT).until(() -> lockKeys("minimum").isEmpty());
      assertThat(ordinaryLease.isHeld()).isTrue();
    }
  }

  @Test
  void close_keepsMinimumHoldOnSessionLease_andReleasesOtherLocks() throws Exception {
    try (LockClient client = connect(Duration.ofMinutes(10))) {
      client.lock("plain").lock();
      client.lock("minimum").atLeast(Duration.ofMinutes(5)).lock();
      exhaustQuota();
    }
    assertThat(lockKeys("plain")).isEmpty();
    assertThat(lockKeys("minimum")).hasSize(1);
  }

  @Test
  void release_worksAfterATimedOutAcquisition() throws Exception {
    try (LockClient client = connect(Duration.ofMinutes(10))) {
      Lease ordinaryLease = client.lock("plain").acquire(WAIT);
      exhaustQuota();
      server.pause();
      try {
        assertThatThrownBy(() -> client.lock("unanswered").tryLock())
            .isInstanceOf(HoldfastException.class);
      } finally {
        server.resume();
      }
      ordinaryLease.close();
      assertThat(lockKeys("plain")).isEmpty();
    }
  }
}
