package dev.holdfast.etcd.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A waiter whose session has expired is notified immediately, and queues again. */
class WaiterSessionLossTest {

  private static final Duration WAIT = Duration.ofSeconds(20);

  @Test
  void waitersEtcdLeaseRevoked_waiterRequeuesImmediately() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        LockClient holderClient = LockClient.connect(server.uri());
        FaultyNetwork network = FaultyNetwork.to(server.uri(), Faults.scriptedOnly());
        LockClient waiterClient =
            LockClient.builder(network.uri()).sessionTtl(Duration.ofHours(1)).connect();
        Lease held = holderClient.lock("k").acquire(WAIT)) {
      RawEtcd raw = server.raw();
      long holderEtcdLease = raw.keys("hf/lock/k/").get(0).lease();
      var waiting =
          waiterClient.lock("k").acquireAsync(Duration.ofMinutes(1)).toCompletableFuture();
      await().until(() -> raw.keys("hf/lock/k/").size() == 2);
      long waiterEtcdLease = findWaiterKey(raw, holderEtcdLease).lease();
      CompletableFuture<LossReason> lost = new CompletableFuture<>();
      waiterClient.addListener(
          new LockListener() {
            @Override
            public void onSessionLost(LossReason reason) {
              lost.complete(reason);
            }
          });

      // Without polls and renewals, only the watch can report the end of the session.
      network.faults().dropCalls(call -> call == CallType.REQUEST);
      raw.revoke(waiterEtcdLease);
      assertThat(lost).succeedsWithin(WAIT);
      network.faults().clear();

      await()
          .atMost(WAIT)
          .untilAsserted(() -> {
            List<RawEtcd.StoredKey> entries = raw.keys("hf/lock/k/");
            assertThat(entries).hasSize(2);
            assertThat(findWaiterKey(raw, holderEtcdLease).lease()).isNotEqualTo(waiterEtcdLease);
          });
      assertThat(held.isHeld()).isTrue();
      held.close();
      waiting.get().close();
    }
  }

  private static RawEtcd.StoredKey findWaiterKey(RawEtcd raw, long holderEtcdLease) {
    return raw.keys("hf/lock/k/").stream()
        .filter(entry -> entry.lease() != holderEtcdLease)
        .findFirst()
        .orElseThrow();
  }
}
