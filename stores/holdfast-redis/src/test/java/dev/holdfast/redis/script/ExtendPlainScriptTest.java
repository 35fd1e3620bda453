package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class ExtendPlainScriptTest {

  private static final String COUNTER = "holdfast:fence:n";

  @Parameter RedisVersion version;

  private ScriptStage stage;

  @BeforeEach
  void open() {
    stage = ScriptStage.on(version.assumeAvailable());
  }

  @AfterEach
  void close() {
    stage.close();
  }

  private Object extend(String value, String number, String restore) {
    return stage.run(
        Script.EXTEND_PLAIN, new String[] {"n", COUNTER}, value, "50000", number, restore);
  }

  @Test
  void ownValue_lastsLonger_andCarriesItsNumber() {
    stage.redis().command("SET", "n", "v1", "PX", "100000");
    assertThat(extend("v1", "7", "0")).isEqualTo("extended");
    assertThat(stage.millisLeft("n")).isBetween(40_000L, 50_000L);
    assertThat(stage.text(COUNTER)).isEqualTo("7");
  }

  @Test
  void missingKey_staysMissing() {
    assertThat(extend("v1", "7", "0")).isEqualTo("none");
    assertThat(stage.everything()).isEmpty();
  }

  @Test
  void missingKey_isRestoredOnRequest_withTheNumber() {
    assertThat(extend("v1", "7", "1")).isEqualTo("restored");
    assertThat(stage.text("n")).isEqualTo("v1");
    assertThat(stage.millisLeft("n")).isBetween(40_000L, 50_000L);
    assertThat(stage.text(COUNTER)).isEqualTo("7");
  }

  @Test
  void higherNumber_isNotLowered() {
    stage.redis().command("SET", COUNTER, "9");
    assertThat(extend("v1", "7", "1")).isEqualTo("restored");
    assertThat(stage.text(COUNTER)).isEqualTo("9");
  }

  @Test
  void otherValue_changesNothing() {
    stage.redis().command("SET", "n", "v2", "PX", "100000");
    assertThat(extend("v1", "7", "1")).isEqualTo("other");
    assertThat(stage.everything()).containsOnlyKeys("n");
    assertThat(stage.millisLeft("n")).isGreaterThan(90_000L);
  }
}
