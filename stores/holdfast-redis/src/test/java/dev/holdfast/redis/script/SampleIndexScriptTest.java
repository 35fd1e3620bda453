package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class SampleIndexScriptTest {

  @Parameter RedisVersion version;

  private ScriptStage stage;

  @BeforeEach
  void open() {
    stage = ScriptStage.on(version.assumeAvailable()).session("s").expired("over");
  }

  @AfterEach
  void close() {
    stage.close();
  }

  @Test
  void recordsIdleForAMinute_areDue_andExpiredSessionsAreRemoved() {
    stage.counter(7).noted("s", "note").noted("over", "note");
    stage.indexed("{hf:0}:l:old", 61_000).indexed("{hf:0}:l:new", 0).outOfMemory();
    assertThat(stage.due()).containsExactly("{hf:0}:l:old");
    assertThat((List<?>) stage.redis().command("HKEYS", "{hf:0}:s"))
        .map(String::valueOf)
        .containsExactlyInAnyOrder("#", "s", "!s", "{hf:0}:l:old", "{hf:0}:l:new");
  }

  @Test
  void sample_isBounded() {
    for (int i = 0; i < 200; i++) {
      stage.indexed("{hf:0}:l:" + i, 61_000);
    }
    assertThat(stage.due()).hasSizeBetween(48, 50);
  }

  /** Older clients delete every field whose first 13 digits are a time in the past. */
  @Test
  void indexEntry_looksUnexpiredToOlderClients() {
    stage.run(Script.REQUEST_LOCK, stage.lock().forRequests(), "s", "3", "r", "");
    assertThat(stage.field("{hf:0}:s", stage.record())).matches("9[0-9]{16}");
  }
}
