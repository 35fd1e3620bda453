package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExtendPlainScriptTest extends ScriptTestBase {

  private static final String FENCING_COUNTER_KEY = "holdfast:fence:n";

  private Object extend(String value, String sequence, String restore) {
    return fixture.run(
        Script.EXTEND_PLAIN,
        new String[] {"n", FENCING_COUNTER_KEY},
        value,
        "50000",
        sequence,
        restore);
  }

  @Test
  void ownLock_getsTheNewTtl_andSetsTheFencingCounter() {
    fixture.redis().command("SET", "n", "v1", "PX", "100000");
    assertThat(extend("v1", "7", "0")).isEqualTo("extended");
    assertThat(fixture.millisLeft("n")).isBetween(40_000L, 50_000L);
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo("7");
  }

  @Test
  void missingKey_staysMissing() {
    assertThat(extend("v1", "7", "0")).isEqualTo("none");
    assertThat(fixture.snapshot()).isEmpty();
  }

  @Test
  void missingKey_isRestoredOnRequest_withTheCounter() {
    assertThat(extend("v1", "7", "1")).isEqualTo("restored");
    assertThat(fixture.stringValue("n")).isEqualTo("v1");
    assertThat(fixture.millisLeft("n")).isBetween(40_000L, 50_000L);
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo("7");
  }

  @Test
  void higherCounter_isNotLowered() {
    fixture.redis().command("SET", FENCING_COUNTER_KEY, "9");
    assertThat(extend("v1", "7", "1")).isEqualTo("restored");
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo("9");
  }

  @Test
  void lockOfAnotherOwner_isUnchanged() {
    fixture.redis().command("SET", "n", "v2", "PX", "100000");
    assertThat(extend("v1", "7", "1")).isEqualTo("other");
    assertThat(fixture.snapshot()).containsOnlyKeys("n");
    assertThat(fixture.millisLeft("n")).isGreaterThan(90_000L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"hf:5:rival", "hf:9:hf:5:rival"})
  void lockOfAnotherHoldfastClient_withOrWithoutAMinimumHold_confirmsNothing(String value) {
    fixture.redis().command("SET", "n", value);
    assertThat(extend("hf:5:mine", "7", "0")).isEqualTo("other");
  }
}
