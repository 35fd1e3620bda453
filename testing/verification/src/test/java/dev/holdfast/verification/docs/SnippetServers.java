package dev.holdfast.verification.docs;

import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import org.jspecify.annotations.Nullable;

/**
 * Starts a Redis or etcd server for a documentation snippet that mentions that server's default
 * localhost address.
 */
final class SnippetServers implements AutoCloseable {

  static final String DEFAULT_REDIS = "redis://localhost:6379";
  private static final String DEFAULT_ETCD = "localhost:2379";

  private final @Nullable RedisServer redis;
  private final @Nullable EtcdServer etcd;

  private SnippetServers(@Nullable RedisServer redis, @Nullable EtcdServer etcd) {
    this.redis = redis;
    this.etcd = etcd;
  }

  static SnippetServers neededBy(String text) {
    return new SnippetServers(
        text.contains(DEFAULT_REDIS) ? RedisServer.start() : null,
        text.contains(DEFAULT_ETCD) ? EtcdServer.start() : null);
  }

  /** Replaces the default addresses with those of these servers. */
  String replaceAddresses(String text) {
    String replaced = redis == null ? text : text.replace(DEFAULT_REDIS, redis.uri());
    return etcd == null ? replaced : replaced.replace(DEFAULT_ETCD, etcd.hostAndPort());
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
