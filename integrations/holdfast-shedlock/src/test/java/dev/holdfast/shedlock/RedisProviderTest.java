package dev.holdfast.shedlock;

import dev.holdfast.testing.server.RedisServer;
import org.junit.jupiter.api.AfterAll;

/** ShedLock's tests with locks in Redis. */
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
