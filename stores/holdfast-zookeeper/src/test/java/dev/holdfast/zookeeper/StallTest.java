package dev.holdfast.zookeeper;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A holder whose server falls silent opens only the connections that can save its lease. */
@Tag("slow")
class StallTest extends ServerFixture {
  private static final Duration TTL = Duration.ofSeconds(12);
  private static final String OPTIONS = "?connectTimeout=1m&ttl=" + TTL.toSeconds() + "s";

  /** The server has room for the old connection and for one more. */
  @Test
  void idleHolderInAStall_opensOnlyItsNewConnection_andKeepsTheLease() throws Exception {
    ZooKeeperNode limited = closeAfterTest(ZooKeeperNode.start("maxClientCnxns=2"));
    TcpProxy proxy = closeAfterTest(TcpProxy.ofBytes("127.0.0.1", limited.port()));
    LockClient client = connect(address(proxy.port()));
    Lease lease = client.lock("k").acquire(WAIT);
    awaitRenewal(lease);
    long before = proxy.connectionsAccepted();

    proxy.blackHole();
    await(() -> !client.status().sessions().get(0).attached());
    await(() -> proxy.connectionsAccepted() > before);
    proxy.heal();
    awaitRenewal(lease);

    assertThat(proxy.connectionsAccepted() - before).isEqualTo(1);
    assertThat(lease.isHeld()).isTrue();
  }

  /** The last reply postpones the Apache client's own reconnect until the lease has expired. */
  @Test
  void connectionIsDroppedAfterACallShortlyBeforeARenewal_theTestSessionSavesTheLease()
      throws Exception {
    TcpProxy proxy = proxy();
    LockClient client = connect(address(proxy.port()));
    Lease lease = client.lock("k").acquire(WAIT);
    Duration shortlyBeforeRenewal = TTL.multipliedBy(2).dividedBy(3);
    await(() -> lease.remaining().compareTo(shortlyBeforeRenewal) < 0);
    assertThat(client.lock("other").isLocked()).isFalse();

    proxy.forgetConnections();
    awaitRenewal(lease);

    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  @Tag("full")
  void idleHolderInAStallOfAnEnsemble_changesTheServerWithoutATestSession() throws Exception {
    List<TcpProxy> proxies =
        closeAfterTest(ZooKeeperEnsemble.start()).members().stream()
            .map(member -> closeAfterTest(TcpProxy.ofBytes("127.0.0.1", member.port())))
            .toList();
    String hosts = proxies.stream().map(proxy -> "127.0.0.1:" + proxy.port()).collect(joining(","));
    LockClient client = connect("zookeeper://" + hosts);
    Lease lease = client.lock("k").acquire(WAIT);
    awaitRenewal(lease);
    AtomicInteger probes = new AtomicInteger();

    for (TcpProxy proxy : proxies) {
      proxy.observeChunks((direction, bytes) -> probes.addAndGet(isProbe(bytes) ? 1 : 0));
      proxy.blackHole();
    }
    await(() -> !client.status().sessions().get(0).attached());
    proxies.forEach(TcpProxy::heal);
    awaitRenewal(lease);

    assertThat(probes).hasValue(0);
    assertThat(lease.isHeld()).isTrue();
  }

  private LockClient connect(String address) {
    return closeAfterTest(LockClient.connect(address + OPTIONS));
  }

  private static boolean isProbe(byte[] bytes) {
    return new String(bytes, ISO_8859_1).startsWith("srvr");
  }

  /** Waits until the lease is extended or lost. */
  private static void awaitRenewal(Lease lease) {
    long laterNanos = expiryNanos(lease) + TTL.toNanos() / 6;
    await(() -> !lease.isHeld() || expiryNanos(lease) - laterNanos > 0);
  }

  private static long expiryNanos(Lease lease) {
    return System.nanoTime() + lease.remaining().toNanos();
  }
}
