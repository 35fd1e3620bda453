package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.proxy.TcpProxy;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests failures on the fast path for a lock with a single client, which sends individual create
 * and delete requests instead of transactions.
 */
class WriteFailureTest extends ServerFixture {
  private final TcpProxy proxy = proxy();
  private final LockClient client = client(proxy.port(), LONG_TTL);
  private DistributedLock lock;

  @BeforeEach
  void enableFastPath() throws Exception {
    lock = lockAcquiredTwice(client);
  }

  @Test
  void lostCreateResponse_reusesTheCreatedNode() throws Exception {
    AtomicBoolean lost = loseNextResponse(proxy, OpCode.create2);
    try (Lease lease = lock.acquire(WAIT)) {
      assertThat(lost).isTrue();
      assertThat(children(path("k"))).hasSize(1);
    }
    assertThat(children(path("k"))).isEmpty();
  }

  @Test
  void lostDeleteResponse_stillReleases() throws Exception {
    AtomicBoolean lost = loseNextResponse(proxy, OpCode.delete);
    assertThat(lock.tryLock(WAIT)).isTrue();
    try {
      lock.unlock();
    } catch (ReleaseUnknownException slowReconnect) {
      await(() -> client.status().sessions().get(0).attached());
      // The first unlock() had an unknown outcome. Calling it again reports the outcome of that
      // same release.
      lock.unlock();
    }
    assertThat(lost).isTrue();
    assertThat(lock.tryLock()).isTrue();
  }

  @Test
  void deniedCreate_isRefused() throws Exception {
    rawClient().setACL(path("k"), ZooDefs.Ids.READ_ACL_UNSAFE, -1);
    assertThatThrownBy(lock::tryLock).isInstanceOf(StoreRefusedException.class);
  }
}
