package dev.holdfast.zookeeper.connection;

import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.WAIT;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.assertCanAcquire;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.assertFails;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.diagnose;
import static dev.holdfast.zookeeper.connection.ConnectionTestSupport.withLongTimeouts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.Set;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ConnectionTest {

  @AutoClose
  private static final ZooKeeperNode SERVER = ZooKeeperNode.start("maxSessionTimeout=30000");

  @Test
  void missingChroot_isNamedInTheError_andLeavesNoSessionOrThread() {
    Set<Thread> before = Thread.getAllStackTraces().keySet();

    assertFails(SERVER.uri() + "/missing", "chroot /missing does not exist");

    await()
        .atMost(Duration.ofSeconds(8))
        .until(() -> SERVER.command("mntr").contains("zk_global_sessions\t0"));
    await()
        .atMost(WAIT)
        .untilAsserted(() ->
            assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> thread.getName().startsWith("holdfast-zookeeper"))
                .isSubsetOf(before));
  }

  @Test
  void wrongPort_isExplained() {
    try (RedisServer redis = RedisServer.start();
        TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", SERVER.port())) {
      assertFails("zookeeper://127.0.0.1:" + redis.port(), "another protocol");
      assertFails("zookeepers://" + SERVER.hostAndPort(), "zookeeper:// versus zookeepers://");
      String uri = "zookeeper://app:s3cret@127.0.0.1:" + proxy.port();
      proxy.blackHole();
      assertThatThrownBy(() -> LockClient.connect(uri + "?connectTimeout=200ms"))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("no response in 200ms");
      proxy.refuse();
      assertFails(uri, "connection refused");
      assertThat(diagnose(uri)).containsExactly("connection FAILED");
    }
  }

  @Test
  void independentServers_areRefused() {
    try (ZooKeeperNode other = ZooKeeperNode.start()) {
      String both = SERVER.uri() + "," + other.hostAndPort();

      assertFails(both, "standalone");
      assertThat(diagnose(both)).contains("replication UNSAFE");
    }
  }

  @Test
  void diagnose_warnsOfAShortenedTtlAndAnOpenAcl_andLeavesNoNodes() throws Exception {
    ConnectionTestSupport.createChroot(SERVER, "/checked", ZooDefs.Ids.OPEN_ACL_UNSAFE.get(0));

    assertThat(diagnose("zookeeper://app:s3cret@" + SERVER.hostAndPort() + "/checked?ttl=1m"))
        .contains(
            "version OK", "session WARNING", "replication WARNING", "acl WARNING", "handoff OK");

    try (ZooKeeper client = SERVER.client()) {
      await()
          .atMost(WAIT)
          .ignoreException(KeeperException.NoNodeException.class)
          .untilAsserted(() ->
              assertThat(ZKUtil.listSubTreeBFS(client, "/checked"))
                  .noneMatch(path -> path.contains("doctor")));
    }
  }

  @Test
  void ensemble_isUsableWithAPausedServer_butNotWithoutAQuorum() throws Exception {
    try (ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.startPartitionable()) {
      assertThat(diagnose(ensemble.uri())).contains("replication OK", "handoff OK");
      ZooKeeperNode leader = ensemble.leader();
      ZooKeeperNode follower =
          ensemble.members().stream().filter(member -> member != leader).findFirst().orElseThrow();

      follower.pause();
      for (int i = 0; i < 5; i++) {
        // On its own, the Apache client would wait a third of the TTL for the paused server.
        assertCanAcquire(withLongTimeouts(ensemble.uri() + "?ttl=5m"));
      }

      ensemble.isolate(leader);
      await().atMost(WAIT).until(() -> leader.mode().isEmpty());
      assertThatThrownBy(() -> LockClient.connect(ensemble.uri() + "?connectTimeout=2s"))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("no quorum");
    }
  }

  @Test
  void lease_survivesAServerRestart() throws Exception {
    try (ZooKeeperNode server = ZooKeeperNode.start();
        LockClient holder = withLongTimeouts(server.uri() + "?ttl=2m").connect()) {
      Lease lease = holder.lock("job").acquire(WAIT);

      server.kill();
      await().atMost(WAIT).until(() -> !holder.status().sessions().get(0).attached());
      server.restart();
      // Waits for the reconnect first, because it can take longer than the three-second timeout of
      // the release below.
      await().atMost(WAIT).until(() -> holder.status().sessions().get(0).attached());

      try (LockClient other = withLongTimeouts(server.uri()).connect()) {
        assertThat(other.lock("job").tryLock()).isFalse();
        assertThat(lease.isHeld()).isTrue();
        lease.close();
        assertThat(other.lock("job").acquire(WAIT).fencingToken())
            .isGreaterThan(lease.fencingToken());
      }
    }
  }
}
