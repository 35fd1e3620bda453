package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Processes with the same client name and thread names still exclude each other. */
@Tag("slow")
class SameClientNameTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  @Test
  void sameNames_excludeEachOther() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process("same", TTL);
      RemoteClient b = fixture.process("same", TTL);
      a.call("t1", "lock", "k");

      assertThat(b.call("t1", "tryLock", "k 0").get(0)).isEqualTo("false");
      assertThat(b.call("t1", "unlock", "k")).startsWith("failed", "NotHeldException");
      assertThat(a.call("t1", "isHeld", "k").get(0)).isEqualTo("true");

      a.call("t1", "unlock", "k");
      assertThat(b.call("t1", "tryLock", "k 0").get(0)).isEqualTo("true");
    }
  }
}
