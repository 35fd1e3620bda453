package dev.holdfast.etcd.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Network faults and server outages, tested on etcd. */
@Tag("slow")
@SuppressWarnings("LockNotBeforeTry")
class EtcdNetworkCasesTest {

  private static final Duration WAIT = Duration.ofSeconds(20);

  private final EtcdServer server = EtcdServer.start();
  private final RawEtcd raw = server.raw();
  private final TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
  private final LockClient directClient = LockClient.connect(server.uri());

  @AfterEach
  void stop() {
    directClient.close();
    network.close();
    server.close();
  }

  private LockClient connectThroughProxy(String options) {
    return LockClient.connect("etcd://127.0.0.1:" + network.port() + "?" + options);
  }

  @Test
  @Tag("full")
  void slowResponses_leaseStaysHeld_andOtherLocksWork() throws Exception {
    try (LockClient faultyClient = connectThroughProxy("ttl=6s")) {
      Lease held = faultyClient.lock("long").acquire(WAIT);
      network.delay(Direction.TO_CLIENT, Duration.ofMillis(300));
      long start = System.nanoTime();
      while (System.nanoTime() - start < Duration.ofSeconds(7).toNanos()) {
        faultyClient.lock("short").acquire(WAIT).close();
        assertThat(held.isHeld()).isTrue();
      }
      held.close();
    }
  }

  @Test
  void partitionedPastItsTtl_holderIsNotifiedOnce_andDoesNotReacquire() throws Exception {
    try (LockClient faultyClient = connectThroughProxy("ttl=2s")) {
      AtomicInteger lossCallbacks = new AtomicInteger();
      Lease leaseA = faultyClient.lock("k").acquire(WAIT);
      leaseA.onLost(lossCallbacks::incrementAndGet);
      network.refuse();
      network.cut();
      try (Lease leaseB = directClient.lock("k").acquire(WAIT)) {
        assertThat(leaseA.isHeld()).isFalse();
        network.restore();
        // The client recovers with a new session.
        faultyClient.lock("other").acquire(WAIT).close();
        assertThatThrownBy(leaseA::close).isInstanceOf(LockLostException.class);
        assertThat(leaseB.isHeld()).isTrue();
        assertThat(raw.keys("hf/lock/k/")).hasSize(1);
        await().until(() -> lossCallbacks.get() == 1);
      }
    }
  }

  @Test
  void releaseWhileDisconnected_isRetriedAfterReconnect() throws Exception {
    try (LockClient faultyClient = connectThroughProxy("ttl=60s")) {
      DistributedLock lock = faultyClient.lock("k");
      lock.lock();
      network.refuse();
      network.cut();
      assertThatThrownBy(lock::unlock).isInstanceOf(ReleaseUnknownException.class);
      assertThat(directClient.lock("k").tryLock()).isFalse();
      network.restore();
      await().atMost(WAIT).ignoreExceptions().until(() -> !lock.isLocked());
      lock.unlock();
      assertThat(directClient.lock("k").tryLock()).isTrue();
    }
  }

  @Test
  void interruptBeforeTheResponseArrives_lockIsReleased() throws Exception {
    try (LockClient faultyClient = connectThroughProxy("ttl=60s")) {
      faultyClient.lock("other").acquire(WAIT).close();
      network.delay(Direction.TO_CLIENT, Duration.ofMillis(300));
      CompletableFuture<String> outcome = new CompletableFuture<>();
      Thread thread =
          new Thread(() -> {
            try {
              faultyClient.lock("k").lockInterruptibly();
              outcome.complete("locked");
            } catch (InterruptedException e) {
              outcome.complete("interrupted");
            }
          });
      thread.start();
      await().atMost(WAIT).until(() -> raw.keys("hf/lock/k/").size() == 1);
      thread.interrupt();
      assertThat(outcome.get(WAIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("interrupted");
      assertThat(directClient.lock("k").tryLock(WAIT)).isTrue();
    }
  }

  @Test
  void unlockWhileInterrupted_nextOwnerHasExclusiveAccess() throws Exception {
    try (LockClient faultyClient = connectThroughProxy("ttl=60s")) {
      network.delay(Direction.TO_SERVER, Duration.ofMillis(2));
      DistributedLock lock = faultyClient.lock("k");
      for (int round = 0; round < 30; round++) {
        lock.lock();
        CompletableFuture<Boolean> nextOwnerIsExclusive =
            CompletableFuture.supplyAsync(() -> lockExcludesOther(lock, directClient.lock("k")));
        Thread.currentThread().interrupt();
        lock.unlock();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(nextOwnerIsExclusive.get(WAIT.toSeconds(), TimeUnit.SECONDS))
            .as("round %d", round)
            .isTrue();
      }
    }
  }

  private static boolean lockExcludesOther(DistributedLock lock, DistributedLock other) {
    lock.lock();
    try {
      return !other.tryLock();
    } finally {
      lock.unlock();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&layout=concurrency"})
  @CiCases("''")
  void unresponsiveServer_callsFailInsteadOfReportingBusy(String layout) throws Exception {
    try (LockClient faultyClient =
        LockClient.connect(server.uri() + "?ttl=10m&timeout=500ms" + layout)) {
      DistributedLock held = faultyClient.lock("held");
      held.lock();
      server.pause();
      DistributedLock lock = faultyClient.lock("k");
      assertThatThrownBy(lock::tryLock).isInstanceOf(StoreUnavailableException.class);
      Duration oneSecond = Duration.ofSeconds(1);
      assertThatThrownBy(() -> lock.tryLock(oneSecond))
          .isInstanceOf(StoreUnavailableException.class);
      assertThatThrownBy(lock::isLocked).isInstanceOf(StoreUnavailableException.class);
      assertThat(held.isHeldByCurrentThread()).isTrue();
      assertThatThrownBy(held::unlock).isInstanceOf(ReleaseUnknownException.class);
      server.resume();
      await().atMost(WAIT).ignoreExceptions().until(() -> faultyClient.lock("held").tryLock());
    }
  }

  @Test
  void failedWaiter_delaysTheNextOnlyUntilItsSessionExpires() throws Exception {
    Lease held = directClient.lock("k").acquire(WAIT);
    try (LockClient faultyClient = connectThroughProxy("ttl=3s")) {
      CompletableFuture<Lease> waiting =
          faultyClient.fairLock("k").acquireAsync(Duration.ofSeconds(5)).toCompletableFuture();
      await().atMost(WAIT).until(() -> raw.keys("hf/lock/k/").size() == 2);
      network.refuse();
      network.cut();
      assertThat(waiting)
          .failsWithin(WAIT)
          .withThrowableThat()
          .withCauseInstanceOf(StoreUnavailableException.class);
      held.close();
      directClient.fairLock("k").acquire(WAIT).close();
    }
  }
}
