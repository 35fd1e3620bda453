package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaisePlainScriptTest extends ScriptTestBase {

  private static final String COUNTER = "holdfast:fence:n";

  private Object raise(String value, String minimum) {
    return fixture.run(Script.RAISE_PLAIN, new String[] {"n", COUNTER}, value, minimum);
  }

  @Test
  void ownValue_counterIsRaised_neverLowered() {
    fixture.redis().command("SET", "n", "v1");
    assertThat(raise("v1", "7")).isEqualTo("raised");
    assertThat(fixture.text(COUNTER)).isEqualTo("7");
    assertThat(raise("v1", "5")).isEqualTo("raised");
    assertThat(fixture.text(COUNTER)).isEqualTo("7");
  }

  @Test
  void otherValueOrNone_changesNothing() {
    assertThat(raise("v1", "7")).isEqualTo("none");
    fixture.redis().command("SET", "n", "v2");
    assertThat(raise("v1", "7")).isEqualTo("other");
    assertThat(fixture.snapshot()).containsOnlyKeys("n");
  }

  @Test
  void largeNumber_isKeptExactly() {
    fixture.redis().command("SET", "n", "v1");
    assertThat(raise("v1", "9007199254740991")).isEqualTo("raised");
    assertThat(fixture.text(COUNTER)).isEqualTo("9007199254740991");
  }
}
