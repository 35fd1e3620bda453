package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;

/** Steps shared by the tests of connection setup. */
final class Clients {

  static final Duration PATIENCE = Duration.ofSeconds(30);

  private Clients() {}

  /** A builder whose timeouts tolerate a loaded machine. */
  static LockClientBuilder patient(String uri) {
    String options = "timeout=10s&connectTimeout=30s";
    if (uri.startsWith("redlock")) {
      options += "&nodeTimeout=10s" + (uri.contains("longestTtl") ? "" : "&longestTtl=0s");
    }
    return LockClient.builder(uri + (uri.contains("?") ? "&" : "?") + options)
        .connectWait(PATIENCE);
  }

  static String at(RedisServer server) {
    return server.host() + ":" + server.port();
  }

  static void command(RedisServer server, String... words) {
    try (RawRedis raw = server.raw()) {
      raw.command(words);
    }
  }

  /** Acquires and releases a lock, waiting for a reconnect if necessary. */
  static void assertLocks(LockClient client) throws Exception {
    try (Lease lease = client.lock("{n}:probe").acquire(PATIENCE)) {
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
