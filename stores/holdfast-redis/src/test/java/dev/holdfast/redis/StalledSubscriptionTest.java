package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * With RESP2, pub/sub has its own connection. If only the pub/sub connection stalls, commands still
 * work but grant messages are lost.
 */
class StalledSubscriptionTest {

  private static final Duration TTL = Duration.ofSeconds(15);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private RedisServer server;
  private TcpProxy proxy;
  private LockClient client;
  private LockClient other;

  @BeforeEach
  void connect() {
    server = RedisServer.start(RedisVersion.DISTRIBUTION.assumeAvailable());
    proxy = TcpProxy.to(server.host(), server.port());
    String uri = "redis://127.0.0.1:%d?protocol=resp2&timeout=2s".formatted(proxy.port());
    client = LockClient.builder(uri).sessionTtl(TTL).connect();
    other = LockClient.builder(server.uri()).sessionTtl(Duration.ofSeconds(30)).connect();
  }

  @AfterEach
  void close() {
    other.close();
    client.close();
    proxy.close();
    server.close();
  }

  /** Queues behind the other client's lease, then releases that lease. */
  private CompletableFuture<Lease> queueThenRelease(
      String name, Lease otherLease, Runnable beforeRelease) {
    DistributedLock lock = other.lock(name);
    CompletableFuture<Lease> pending = client.lock(name).acquireAsync(TIMEOUT);
    await().atMost(TIMEOUT).until(() -> lock.inspect().queue().size() == 1);
    beforeRelease.run();
    otherLease.close();
    return pending;
  }

  private static Lease awaitGrant(CompletableFuture<Lease> pending) throws Exception {
    return pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Test
  @Tag("slow")
  void stalledSubscription_waitersFallBackToPolling_untilItIsReplaced() throws Exception {
    // Opens the session and both connections before the fault.
    client.lock("first").acquire(TIMEOUT).close();
    assertThat(proxy.connectionsAccepted()).isEqualTo(2);

    Lease otherLease = other.lock("n").acquire(TIMEOUT);
    CompletableFuture<Lease> pending =
        queueThenRelease(
            "n", otherLease, () -> assertThat(proxy.blackHoleSubscribers()).isEqualTo(1));
    try (Lease lease = awaitGrant(pending)) {
      assertThat(lease.isHeld()).isTrue();
    }

    // Each session renewal also probes the pub/sub connection. The probe detects the stall, and the
    // client replaces both connections.
    await().atMost(TIMEOUT).until(() -> proxy.connectionsAccepted() == 4);
    client.lock("second").acquire(TIMEOUT).close();
    long messages = proxy.pushes();
    Lease nextOtherLease = other.lock("n").acquire(TIMEOUT);
    awaitGrant(queueThenRelease("n", nextOtherLease, () -> {})).close();
    await("a message on the new connection").atMost(TIMEOUT).until(() -> proxy.pushes() > messages);
  }
}
