package dev.holdfast.verification.docs;

import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import org.jspecify.annotations.Nullable;

/**
 * Starts a Redis, etcd or PostgreSQL server for a documentation snippet that mentions that server's
 * default localhost address.
 */
final class SnippetServers implements AutoCloseable {

  static final String DEFAULT_REDIS = "redis://localhost:6379";
  private static final String DEFAULT_ETCD = "localhost:2379";

  private final @Nullable RedisServer redis;
  private final @Nullable EtcdServer etcd;
  private final @Nullable SnippetDatabase database;

  private SnippetServers(
      @Nullable RedisServer redis, @Nullable EtcdServer etcd, @Nullable SnippetDatabase database) {
    this.redis = redis;
    this.etcd = etcd;
    this.database = database;
  }

  static SnippetServers neededBy(String text) {
    return new SnippetServers(
        text.contains(DEFAULT_REDIS) ? RedisServer.start() : null,
        text.contains(DEFAULT_ETCD) ? EtcdServer.start() : null,
        SnippetDatabase.isNeededBy(text) ? new SnippetDatabase(text) : null);
  }

  /** Replaces the default addresses with those of these servers. */
  String replaceAddresses(String text) {
    String replaced = redis == null ? text : text.replace(DEFAULT_REDIS, redis.uri());
    replaced = etcd == null ? replaced : replaced.replace(DEFAULT_ETCD, etcd.hostAndPort());
    return database == null ? replaced : database.replaceAddresses(replaced);
  }

  @Override
  public void close() {
    if (redis != null) {
      redis.close();
    }
    if (etcd != null) {
      etcd.close();
    }
    if (database != null) {
      database.close();
    }
  }
}
