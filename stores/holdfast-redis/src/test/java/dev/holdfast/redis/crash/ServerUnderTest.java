package dev.holdfast.redis.crash;

import dev.holdfast.testing.server.RedisVersion;

/**
 * Selects the server for the failover tests. {@code -Dfailover.server=EMBEDDED_6_2} selects the
 * oldest, and {@code HOLDFAST_TEST_REDIS_SERVER} any other program.
 */
final class ServerUnderTest {

  private ServerUnderTest() {}

  static RedisVersion version() {
    return RedisVersion.valueOf(System.getProperty("failover.server", "DISTRIBUTION"))
        .assumeAvailable();
  }
}
