package dev.holdfast.verification.docs;

import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import org.jspecify.annotations.Nullable;

/** Servers of its own for a snippet whose text names the usual addresses. */
final class TestStore implements AutoCloseable {

  static final String USUAL_ADDRESS = "redis://localhost:6379";
  private static final String USUAL_ETCD = "localhost:2379";

  private final @Nullable RedisServer redis;
  private final @Nullable EtcdServer etcd;

  private TestStore(@Nullable RedisServer redis, @Nullable EtcdServer etcd) {
    this.redis = redis;
    this.etcd = etcd;
  }

  static TestStore neededBy(String text) {
    return new TestStore(
        text.contains(USUAL_ADDRESS) ? RedisServer.start() : null,
        text.contains(USUAL_ETCD) ? EtcdServer.start() : null);
  }

  /** The text with the addresses of these servers in place of the usual ones. */
  String addressed(String text) {
    String own = redis == null ? text : text.replace(USUAL_ADDRESS, redis.uri());
    return etcd == null ? own : own.replace(USUAL_ETCD, etcd.hostAndPort());
  }

  @Override
  public void close() {
    if (redis != null) {
      redis.close();
    }
    if (etcd != null) {
      etcd.close();
    }
  }
}
