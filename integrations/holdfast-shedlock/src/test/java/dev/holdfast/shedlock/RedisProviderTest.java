package dev.holdfast.shedlock;

import dev.holdfast.testing.server.RedisServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

/** Runs ShedLock's provider tests on Redis. */
@Tag("slow")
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
