package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockCycle;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures how fast etcd grows while 100 threads per client keep timing out on five stuck locks.
 * Each client has its own budget. The 50 clients of the published figures ({@code -Dclients=50})
 * would starve the tests that run beside this one.
 */
@Tag("slow")
@Tag("full")
class ActivityVolumeTest {
  private static final int CLIENTS = Integer.getInteger("clients", 10);
  private static final int THREADS = 100;
  private static final int STUCK = 5;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final EtcdServer server = EtcdServer.start();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<LockClient> clients = new ArrayList<>();

  @AfterEach
  void tearDown() {
    threads.shutdownNow();
    clients.forEach(client -> client.shutdown(Duration.ZERO));
    server.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(value = 6, unit = TimeUnit.MINUTES)
  void incident_growsTheDatabaseSlowly_andADeadlockIsStillNamed(boolean waitersHoldLocks)
      throws Exception {
    LockClient observer = connect();
    for (int i = 0; i < STUCK; i++) {
      var _ = observer.lock("stuck:" + i).acquire();
    }
    CountDownLatch timedOut = new CountDownLatch(CLIENTS * THREADS);
    for (int i = 0; i < CLIENTS; i++) {
      LockClient client = connect();
      for (int j = 0; j < THREADS; j++) {
        int id = i * THREADS + j;
        start(() -> keepTrying(client, id, waitersHoldLocks, timedOut));
      }
    }
    assertThat(timedOut.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    // These are the measurement's warm-up and window.
    TimeUnit.SECONDS.sleep(10);
    long startNanos = System.nanoTime();
    long before = databaseBytes();
    TimeUnit.SECONDS.sleep(45);
    long bytesPerSecond = (databaseBytes() - before) * 1_000 / millisSince(startNanos);

    long deadlockNanos = System.nanoTime();
    CountDownLatch bothHold = new CountDownLatch(2);
    start(() -> nest(clients.get(1).lock("a"), bothHold, clients.get(1).lock("b")));
    start(() -> nest(clients.get(2).lock("b"), bothHold, clients.get(2).lock("a")));
    Polling.until(
        TIMEOUT,
        () -> observer.cycles().stream().anyMatch(LockCycle::deadlock),
        () -> "a deadlock");
    System.out.printf(
        "Waiters hold locks: %b; growth: %d bytes/s; deadlock named after %d ms%n",
        waitersHoldLocks, bytesPerSecond, millisSince(deadlockNanos));
    // A twentieth of release 0.5's growth, or a tenth with 10 clients, whose runs vary widely.
    assertThat(bytesPerSecond).isLessThan(220L * Math.max(CLIENTS, 20));
  }

  private static boolean keepTrying(
      LockClient client, int id, boolean holds, CountDownLatch timedOut)
      throws InterruptedException {
    if (holds) {
      client.lock("cart:" + id).lockInterruptibly();
    }
    // Unequal waits spread the timeouts, and changing locks makes each attempt a new wait.
    long waitMillis = 4_000 + 20L * (id % THREADS);
    int next = id;
    while (!client.lock("stuck:" + next % STUCK).tryLock(waitMillis, TimeUnit.MILLISECONDS)) {
      if (next++ == id) {
        timedOut.countDown();
      }
    }
    return true;
  }

  private static boolean nest(DistributedLock outer, CountDownLatch bothHold, DistributedLock inner)
      throws InterruptedException {
    outer.lockInterruptibly();
    bothHold.countDown();
    bothHold.await();
    return inner.tryLock(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private void start(Callable<Boolean> task) {
    var _ = threads.submit(task);
  }

  private LockClient connect() {
    LockClient client = LockClient.connect(server.uri() + "?connectTimeout=30s&timeout=20s&ttl=2m");
    clients.add(client);
    return client;
  }

  private long databaseBytes() {
    return server.raw().metric("etcd_mvcc_db_total_size_in_use_in_bytes");
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }
}
