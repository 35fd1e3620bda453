package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Virtual threads own and unlock their locks, and never inherit a lock from a thread that has
 * ended.
 */
@Tag("slow")
class VirtualThreadsTest {

  @Test
  void virtualThreads_ownTheirLocks() {
    try (RedisServer server = RedisServer.start();
        LineProcess child = ChildJvm.of(VirtualThreadsMain.class, server.uri()).start()) {
      assertThat(child.await("failures ", Duration.ofSeconds(100))).isEqualTo("failures 0");
      assertThat(child.awaitExit(Duration.ofSeconds(10))).isZero();
    }
  }
}
