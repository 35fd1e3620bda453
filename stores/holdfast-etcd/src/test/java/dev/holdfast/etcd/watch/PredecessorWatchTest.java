package dev.holdfast.etcd.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Lock handoffs with polling turned off. Each waiter watches only the key of its predecessor in the
 * queue.
 */
class PredecessorWatchTest {
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final String EVENTS_METRIC = "etcd_debugging_mvcc_events_total";
  private static final String WATCHERS_METRIC = "etcd_debugging_mvcc_watcher_total";

  @Test
  void releaseWakesOnlyTheNextWaiter_andCancellingAWaiterDoesNotGrantItsSuccessor()
      throws Exception {
    List<LockClient> clients = new ArrayList<>();
    List<CompletableFuture<Lease>> leases = new ArrayList<>();
    try (EtcdServer server = EtcdServer.start();
        PausableTime time = new PausableTime()) {
      try {
        for (int i = 0; i < 5; i++) {
          clients.add(
              LockClient.builder(server.uri() + "?timeout=1m")
                  .time(time, time)
                  .sessionTtl(Duration.ofMinutes(5))
                  .connect());
          leases.add(clients.get(i).lock("k").acquireAsync(WAIT).toCompletableFuture());
          // One watch per session, and one per waiter.
          await().until(() -> server.raw().metric(WATCHERS_METRIC) == 2L * clients.size() - 1);
        }
        try (var noPolling = time.pauseTimers()) {
          long before = server.raw().metric(EVENTS_METRIC);
          leases.get(0).get().close();
          Lease second = leases.get(1).get(30, TimeUnit.SECONDS);
          // One event is the release. A second may be the first waiter's earlier notice to the
          // holder that the lock is contended.
          assertThat(server.raw().metric(EVENTS_METRIC) - before).isBetween(1L, 2L);

          leases.get(2).cancel(false);
          await().until(() -> server.raw().keys("hf/lock/k/").size() == 3);
          assertThat(leases.get(3)).isNotDone();
          second.close();
          Lease fourth = leases.get(3).get(30, TimeUnit.SECONDS);
          assertThat(leases.get(4)).isNotDone();
          fourth.close();
          leases.get(4).get(30, TimeUnit.SECONDS).close();
        }
      } finally {
        clients.forEach(each -> each.shutdown(Duration.ZERO));
      }
    }
  }
}
