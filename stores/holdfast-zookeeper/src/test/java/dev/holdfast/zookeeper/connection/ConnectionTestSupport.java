package dev.holdfast.zookeeper.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;

/** Helpers for the connection tests. */
final class ConnectionTestSupport {

  static final Duration WAIT = Duration.ofSeconds(60);

  private ConnectionTestSupport() {}

  /** Returns a builder whose timeouts suit a loaded machine. */
  static LockClientBuilder withLongTimeouts(String uri) {
    return LockClient.builder(
            uri + (uri.contains("?") ? "&" : "?") + "connectTimeout=30s&timeout=10s")
        .connectWait(WAIT);
  }

  static void assertCanAcquire(LockClientBuilder builder) throws InterruptedException {
    try (LockClient client = builder.connect();
        Lease lease = client.lock("job").acquire(WAIT)) {
      assertThat(lease.isHeld()).isTrue();
    }
  }

  static void assertFails(String uri, String... fragments) {
    Throwable failure = catchThrowable(() -> withLongTimeouts(uri).connect().close());
    assertThat(failure).as(uri).hasMessageContainingAll(fragments);
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      assertThat(cause.toString()).doesNotContain("s3cret");
    }
  }

  /**
   * Diagnoses the store, and returns each finding's check name and status, such as "version OK".
   */
  static List<String> diagnose(String uri) {
    try (LockClient client = withLongTimeouts(uri).lazyConnect(true).connect()) {
      return client.diagnose().stream().map(found -> found.check() + " " + found.status()).toList();
    }
  }

  static void createChroot(ZooKeeperNode server, String path, ACL... acl) throws Exception {
    try (ZooKeeper client = server.client()) {
      client.create(path, new byte[0], Arrays.asList(acl), CreateMode.PERSISTENT);
    }
  }
}
