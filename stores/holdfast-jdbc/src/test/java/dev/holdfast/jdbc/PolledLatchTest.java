package dev.holdfast.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Latches for a client that polls, and so can see several changes of a row at once. */
class PolledLatchTest {

  private final TestTables tables =
      new TestTables(StoreFixture.SHARED.get(DatabaseProgram.POSTGRESQL));

  @AfterEach
  void closeTables() {
    tables.close();
  }

  private RowKey key(String name) {
    return RowKey.of(new ResourceId(ResourceKind.LATCH, name));
  }

  @Test
  void waiterThatReadsLate_succeeds_althoughTheLatchWasDeletedAfterReachingZero() throws Exception {
    try (TcpProxy proxy =
            TcpProxy.ofBytes(
                "127.0.0.1", StoreFixture.SHARED.get(DatabaseProgram.POSTGRESQL).port());
        LockClient owner = LockClient.connect(StoreFixture.patient(tables.uri()));
        LockClient waiter =
            LockClient.connect(tables.uriThrough(proxy.port()) + "&listen=false&timeout=1m")) {
      DistributedCountDownLatch latch = owner.countDownLatch("late");
      latch.trySetCount(1);
      var awaited = waiter.countDownLatch("late").awaitAsync(Duration.ofMinutes(1));
      await().until(() -> tables.row(key("late")).entries().size() == 1);

      proxy.blackHole();
      latch.countDown();
      latch.delete();
      proxy.heal();

      assertThat(awaited.get(1, MINUTES)).isTrue();
      await().until(() -> tables.usedRows().isEmpty());
    }
  }

  @Test
  void largeCount_keepsTheRowSmall_andCountsExactly() {
    try (LockClient client = LockClient.connect(StoreFixture.patient(tables.uri()))) {
      DistributedCountDownLatch latch = client.countDownLatch("large");
      latch.trySetCount(1_000);
      for (int i = 0; i < 600; i++) {
        latch.countDown();
      }

      assertThat(latch.getCount()).isEqualTo(400);
      assertThat(new String(tables.row(key("large")).state(), UTF_8).lines().count())
          .isLessThan(260);
    }
  }
}
