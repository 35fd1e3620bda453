package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Nodes that are partitioned, slow or dead. */
@SuppressWarnings("LockNotBeforeTry")
class LostNodesTest {

  private final RedlockServers nodes = RedlockServers.start(5);
  private final List<TcpProxy> proxies = new ArrayList<>();

  @BeforeEach
  void startProxies() {
    for (int node = 0; node < nodes.size(); node++) {
      proxies.add(TcpProxy.to(nodes.get(node).host(), nodes.get(node).port()));
    }
  }

  @AfterEach
  void stop() {
    proxies.forEach(TcpProxy::close);
    nodes.close();
  }

  private LockClient connectThroughProxies(String options) {
    return LockClient.connect(proxiedUri(options));
  }

  private String proxiedUri(String options) {
    return proxies.stream()
        .map(proxy -> proxy.host() + ":" + proxy.port())
        .collect(Collectors.joining(",", "redlock://", "?longestTtl=0s" + options));
  }

  @Test
  void blackHoledMinority_causesNoDelay_andKeepsNoKeys() throws Exception {
    try (PausableTime time = new PausableTime();
        LockClient client =
            LockClient.builder(proxiedUri("&ttl=30s&nodeTimeout=8s&timeout=4m"))
                .time(time, time)
                .connect()) {
      client.lock("warm").lock();
      client.lock("warm").unlock();
      Lease held = client.lock("held").acquire(Duration.ZERO);
      proxies.get(0).blackHole();
      proxies.get(3).blackHole();
      try (var noTimeouts = time.pauseTimers()) {
        client.lock("b").lock();
        client.lock("b").unlock();
        held.close();
      }
      proxies.get(0).heal();
      proxies.get(3).heal();
      await().until(() -> nodes.countWithKey("b") == 0 && nodes.countWithKey("held") == 0);
    }
  }

  /**
   * A release returns once a quorum confirms it. Closing the client must still wait for the slow
   * nodes, which need a second round trip because they have not cached the script.
   */
  @Test
  void clientThatClosesAfterARelease_leavesNothingOnSlowNodes() {
    try (LockClient client = connectThroughProxies("&ttl=60s&nodeTimeout=5s")) {
      client.lock("s").lock();
      await().until(() -> nodes.countWithKey("s") == nodes.size());
      for (int node : List.of(1, 4)) {
        nodes.command(node, "SCRIPT", "FLUSH");
        proxies.get(node).delay(Direction.TO_SERVER, Duration.ofMillis(50));
      }
      client.lock("s").unlock();
    }
    await().until(() -> nodes.countWithKey("s") == 0);
  }

  /**
   * With two nodes dead, a release is confirmed only once the next client can find the lock free.
   */
  @Test
  void afterARelease_theLockIsFreeForOthers() {
    try (LockClient a = nodes.connect("&ttl=10s");
        LockClient b = nodes.connect("&ttl=10s")) {
      nodes.get(1).kill();
      nodes.get(2).kill();
      for (int round = 0; round < 200; round++) {
        LockClient client = round % 2 == 0 ? a : b;
        assertThat(client.lock("f").tryLock()).as("round %d", round).isTrue();
        client.lock("f").unlock();
      }
    }
  }

  /** Release notifications are lost while the connection is down. */
  @Test
  void releaseMissedDuringADisconnect_isDetectedAfterReconnecting() throws Exception {
    for (int node = 0; node < nodes.size(); node++) {
      nodes.command(node, "SET", "m", "hf:60000:x", "PX", "60000");
    }
    try (LockClient client = connectThroughProxies("&ttl=60s")) {
      var waiting = client.lock("m").acquireAsync(Duration.ofSeconds(50)).toCompletableFuture();
      await().until(() -> nodes.subscribers(4, "m") == 1);
      proxies.forEach(TcpProxy::refuse);
      proxies.forEach(TcpProxy::cut);
      for (int node = 0; node < nodes.size(); node++) {
        nodes.command(node, "DEL", "m");
      }
      proxies.forEach(TcpProxy::restore);
      waiting.get(10, TimeUnit.SECONDS).close();
    }
  }
}
