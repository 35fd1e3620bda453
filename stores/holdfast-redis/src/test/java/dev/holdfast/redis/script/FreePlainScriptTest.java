package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import org.junit.jupiter.api.Test;

class FreePlainScriptTest extends ScriptTestBase {

  private static final String COUNTER = "holdfast:fence:n";

  private Object release(String value) {
    return fixture.run(Script.FREE_PLAIN, new String[] {"n"}, value);
  }

  @Test
  void ownValue_isReleased_andPublished() {
    fixture.redis().command("SET", "n", "v1");
    fixture.redis().command("SET", COUNTER, "7");
    try (RawRedis subscriber = fixture.server().raw()) {
      subscriber.command("HELLO", "3");
      subscriber.send("SUBSCRIBE", "holdfast:free:n");
      assertThat(subscriber.awaitPush(TIMEOUT)).isPresent();
      assertThat(release("v1")).isEqualTo("freed");
      List<?> push = subscriber.awaitPush(TIMEOUT).orElseThrow();
      assertThat(String.valueOf(push.get(1))).isEqualTo("holdfast:free:n");
    }
    assertThat(fixture.snapshot()).containsOnlyKeys(COUNTER);
    assertThat(release("v1")).isEqualTo("none");
  }

  @Test
  void otherValue_isNotTouched() {
    fixture.redis().command("SET", "n", "v2");
    assertThat(release("v1")).isEqualTo("other");
    assertThat(fixture.text("n")).isEqualTo("v2");
  }

  @Test
  void outOfMemory_stillReleases() {
    fixture.redis().command("SET", "n", "v1");
    fixture.outOfMemory();
    assertThat(release("v1")).isEqualTo("freed");
  }
}
