package dev.holdfast.etcd;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Latch behavior specific to etcd. Each countdown is a key under {@code tally/}. Any client that
 * observes a count of zero completes the round (the current use of the latch), by replacing its
 * keys with an {@code ended} key. That key expires with a dedicated <i>retention lease</i>.
 */
class LatchTest {

  private final EtcdServer server = EtcdServer.start();
  private final RawEtcd raw = server.raw();
  private final LockClient client =
      LockClient.builder(server.uri()).sessionTtl(Duration.ofSeconds(2)).connect();

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  private StoredKey completionKey(String name) {
    return raw.keys("hf/latch/" + name + "/ended").get(0);
  }

  @Test
  void clientDiesAfterLastCountDown_waiterCompletesTheRound() throws Exception {
    DistributedCountDownLatch latch = client.countDownLatch("left");
    latch.trySetCount(2);
    latch.countDown();
    CompletableFuture<Void> awaited = latch.awaitAsync();
    raw.put("hf/latch/left/tally/of-a-dead-client", "", 0);
    awaited.get(10, TimeUnit.SECONDS);
    await("round completion").until(() -> raw.keys("hf/latch/left/").size() == 1);
    assertThat(completionKey("left").lease()).as("the record expires eventually").isNotZero();
  }

  @Test
  void retentionLeaseRevoked_newOneIsGranted_andSessionSurvives() throws Exception {
    DistributedCountDownLatch latch = client.countDownLatch("first");
    latch.trySetCount(1);
    latch.countDown();
    long lease = completionKey("first").lease();
    raw.revoke(lease);
    assertThat(raw.keys("hf/latch/")).isEmpty();

    DistributedCountDownLatch next = client.countDownLatch("next");
    next.trySetCount(1);
    CompletableFuture<Void> awaited = next.awaitAsync();
    next.countDown();
    awaited.get(10, TimeUnit.SECONDS);
    assertThat(completionKey("next").lease()).isNotEqualTo(lease);
  }
}
