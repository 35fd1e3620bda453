package dev.holdfast.etcd.cases;

import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A waiter does not miss a release that happens while its watch request is in flight. */
class ReleaseBeforeWatchTest {

  private static final Duration WAIT = Duration.ofSeconds(20);

  @Test
  void releasedBeforeTheWatchStarts_waiterAcquiresWithoutPolling() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
        PausableTime time = new PausableTime();
        LockClient holderClient = LockClient.connect(server.uri());
        LockClient waiterClient =
            LockClient.builder("etcd://127.0.0.1:" + network.port())
                .time(time, time)
                .sessionTtl(Duration.ofMinutes(1))
                .connect();
        Lease held = holderClient.lock("k").acquire(WAIT)) {
      waiterClient.lock("other").acquire(WAIT).close();
      network.delay(Direction.TO_SERVER, Duration.ofMillis(300));
      var waiting = waiterClient.lock("k").acquireAsync(WAIT).toCompletableFuture();
      // Waits for the waiter's queue key. The proxy delays its next message, the watch request, by
      // 300 ms.
      await().until(() -> server.raw().keys("hf/lock/k/").size() == 2);
      try (var noPolling = time.pauseTimers()) {
        held.close();
        waiting.get().close();
      }
    }
  }
}
