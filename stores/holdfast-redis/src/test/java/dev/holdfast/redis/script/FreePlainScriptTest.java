package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreePlainScriptTest extends ScriptTestBase {

  private static final String FENCING_COUNTER_KEY = "holdfast:fence:n";

  private Object release(String value) {
    return fixture.run(Script.RELEASE_PLAIN, new String[] {"n"}, value);
  }

  @Test
  void ownLock_isReleased_andTheReleaseIsPublished() {
    fixture.redis().command("SET", "n", "v1");
    fixture.redis().command("SET", FENCING_COUNTER_KEY, "7");
    try (RawRedis subscriber = fixture.server().raw()) {
      subscriber.command("HELLO", "3");
      subscriber.send("SUBSCRIBE", "holdfast:free:n");
      assertThat(subscriber.awaitPush(TIMEOUT)).isPresent();
      assertThat(release("v1")).isEqualTo("freed");
      List<?> push = subscriber.awaitPush(TIMEOUT).orElseThrow();
      assertThat(String.valueOf(push.get(1))).isEqualTo("holdfast:free:n");
    }
    assertThat(fixture.snapshot()).containsOnlyKeys(FENCING_COUNTER_KEY);
    assertThat(release("v1")).isEqualTo("none");
  }

  @Test
  void lockOfAnotherOwner_isUnchanged() {
    fixture.redis().command("SET", "n", "v2");
    assertThat(release("v1")).isEqualTo("other");
    assertThat(fixture.stringValue("n")).isEqualTo("v2");
  }

  @Test
  void outOfMemory_stillReleases() {
    fixture.redis().command("SET", "n", "v1");
    fixture.outOfMemory();
    assertThat(release("v1")).isEqualTo("freed");
  }
}
