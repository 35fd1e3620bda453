package dev.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;

/** Test helpers that configure clients, send raw Redis commands and check that locking works. */
final class TestClients {

  static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);

  private TestClients() {}

  /** A builder whose timeouts tolerate a loaded machine. */
  static LockClientBuilder lenientBuilder(String uri) {
    String options = "timeout=10s&connectTimeout=30s";
    if (uri.startsWith("redlock")) {
      options += "&nodeTimeout=10s" + (uri.contains("longestTtl") ? "" : "&longestTtl=0s");
    }
    return LockClient.builder(uri + (uri.contains("?") ? "&" : "?") + options)
        .connectWait(WAIT_TIMEOUT);
  }

  static String hostAndPort(RedisServer server) {
    return server.host() + ":" + server.port();
  }

  static void command(RedisServer server, String... arguments) {
    try (RawRedis raw = server.raw()) {
      raw.command(arguments);
    }
  }

  /** Acquires and releases a lock, waiting for a reconnect if necessary. */
  static void assertCanLock(LockClient client) throws Exception {
    try (Lease lease = client.lock("{n}:probe").acquire(WAIT_TIMEOUT)) {
      assertThat(lease.isHeld()).isTrue();
    }
  }
}
