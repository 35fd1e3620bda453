package dev.holdfast.shedlock;

import dev.holdfast.testing.server.RedisServer;
import org.junit.jupiter.api.AfterAll;

/** Runs ShedLock's provider tests on Redis. */
class RedisProviderTest extends ProviderContract {

  private static final RedisServer SERVER = RedisServer.start();

  RedisProviderTest() {
    super(SERVER.uri());
  }

  @AfterAll
  static void stop() {
    SERVER.close();
  }
}
