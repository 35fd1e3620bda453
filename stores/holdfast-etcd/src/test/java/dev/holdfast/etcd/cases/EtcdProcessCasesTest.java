package dev.holdfast.etcd.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.etcd.HoldingProcess;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.EtcdServer;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Killed client processes, tested on etcd. */
@Tag("slow")
class EtcdProcessCasesTest {

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration TTL = Duration.ofSeconds(3);

  /** etcd checks for expired leases twice a second; the rest is slack for a busy machine. */
  private static final Duration EXPIRY_TIMEOUT = TTL.plusSeconds(4);

  private static EtcdServer server;
  private static LockClient client;

  @BeforeAll
  static void start() {
    server = EtcdServer.start();
    client = LockClient.connect(server.uri());
  }

  @AfterAll
  static void stop() {
    client.close();
    server.close();
  }

  private static LineProcess start(String name, String mode, Duration ttl) {
    String uri = server.uri() + "?ttl=" + ttl.toSeconds() + "s";
    LineProcess process = ChildJvm.of(HoldingProcess.class, uri, name, mode).start();
    process.await("ready", WAIT);
    return process;
  }

  @Test
  void killedHolder_lockAndPermitAreFreeWithinTheTtl() throws Exception {
    try (LineProcess holder = start("k", "permit", TTL)) {
      assertThat(client.lock("k").tryLock()).isFalse();
      assertThat(client.semaphore("k").tryAcquire()).isEmpty();
      holder.kill();
      client.lock("k").acquire(EXPIRY_TIMEOUT).close();
      assertThat(client.semaphore("k").tryAcquire(1, EXPIRY_TIMEOUT)).isPresent();
    }
  }

  /**
   * The killed client's waiters all expire together, because their queue keys share one etcd lease.
   */
  @Test
  void killedClientWithManyWaiters_delaysOthersByOneTtl() throws Exception {
    Lease held = client.lock("q").acquire(WAIT);
    try (LineProcess waiting = start("q", "wait", TTL)) {
      await().atMost(WAIT).until(() -> server.raw().keys("hf/lock/q/").size() > 20);
      waiting.kill();
      held.close();
      client.fairLock("q").acquire(EXPIRY_TIMEOUT).close();
    }
  }

  /**
   * A lease time is a fixed limit on how long a lock is held. etcd has no per-key expiry, so the
   * waiter enforces the limit, counting from when it joined the queue.
   */
  @Test
  void deadHolderWithLeaseTime_newWaiterWaitsAtMostThatTime() throws Exception {
    try (LineProcess holder = start("b", "bounded", Duration.ofMinutes(5))) {
      holder.kill();
      assertThat(client.lock("b").tryLock()).isFalse();
      client.lock("b").acquire(HoldingProcess.LEASE_TIME.plusSeconds(4)).close();
    }
  }
}
