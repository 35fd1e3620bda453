package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.junit.jupiter.api.Test;

/** Tests {@code layout=curator} against the real Curator. */
class CuratorTest extends ServerFixture {
  private static final String PATH = "/locks/orders";

  private final CuratorFramework curator =
      closeAfterTest(
          CuratorFrameworkFactory.newClient(server.hostAndPort(), new RetryOneTime(100)));
  private final LockClient client = client(LONG_TTL + "&layout=curator");
  private final DistributedLock lock = client.lock(PATH);
  private final InterProcessMutex mutex;

  CuratorTest() {
    curator.start();
    mutex = new InterProcessMutex(curator, PATH);
  }

  @Test
  void bothLibraries_excludeEachOther_andHandOffInOrder() throws Exception {
    mutex.acquire();
    curator.setData().forPath(PATH, new byte[] {7});
    assertThat(lock.tryLock()).isFalse();
    assertThat(client.lock("locks/orders").tryLock()).isFalse();
    CompletableFuture<Lease> waiting = lock.acquireAsync(WAIT);
    awaitChildren(PATH, 2);
    mutex.release();
    Lease lease = waiting.get();
    assertThat(mutex.acquire(0, TimeUnit.SECONDS)).isFalse();

    var curatorAcquire =
        new java.util.concurrent.FutureTask<>(() -> mutex.acquire(30, TimeUnit.SECONDS));
    new Thread(curatorAcquire).start();
    awaitChildren(PATH, 2);
    assertThat(curatorAcquire).isNotDone();
    lease.close();
    assertThat(curatorAcquire.get()).isTrue();
    assertThat(curator.getData().forPath(PATH)).containsExactly(7);
  }

  @Test
  void curatorHolder_isListed_andRevokedOnlyByForce() throws Exception {
    mutex.acquire();
    assertThat(client.list("/locks/*")).extracting(LockSummary::name).containsExactly(PATH);
    long token = lock.inspect().holders().get(0).fencingToken();
    assertThatThrownBy(() -> client.revoke(PATH, token, RevokeMode.LEASE, WAIT))
        .hasMessageContaining("RevokeMode.FORCE");
    assertThat(client.revoke(PATH, token, RevokeMode.FORCE, WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);
    assertThat(lock.acquire(WAIT).fencingToken()).isGreaterThan(token);
  }

  @Test
  void lockNameThatResemblesAQueueNode_isListedAsALock() throws Exception {
    String name = "/chain/block-1700000000";
    client.lock(name).acquire(WAIT);
    assertThat(client.list("/chain*")).extracting(LockSummary::name).containsExactly(name);
  }

  @Test
  void reservedZooKeeperPath_isAllowedUnderChroot() throws Exception {
    curator.create().forPath("/app");
    String uri = uri(server.getClientPort(), "layout=curator").replace("?", "/app?");
    closeAfterTest(LockClient.connect(uri)).lock("/zookeeper/k").acquire(WAIT);
    assertThat(children("/app/zookeeper/k")).hasSize(1);
  }

  @Test
  void invalidPathsAndCounterOverflow_areRejected() throws Exception {
    for (String name :
        List.of(
            "/",
            "a//b",
            "a/",
            "a/../b",
            "a/lock-0000000001",
            "hf:session",
            "/zookeeper/k",
            "a\0")) {
      assertThatThrownBy(() -> client.lock(name)).hasMessageContaining("must be a ZooKeeper path");
    }
    lock.acquire(WAIT).close();
    server.tree().getNode(PATH).stat.setCversion(Integer.MAX_VALUE);
    assertThatThrownBy(lock::lock).hasMessageContaining("overflowed");
    assertThat(children(PATH)).isEmpty();
  }
}
