package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaisePlainScriptTest extends ScriptTestBase {

  private static final String FENCING_COUNTER_KEY = "holdfast:fence:n";

  private Object raiseCounter(String value, String sequence) {
    return fixture.run(
        Script.RAISE_PLAIN_COUNTER, new String[] {"n", FENCING_COUNTER_KEY}, value, sequence);
  }

  @Test
  void ownLock_fencingCounterIsRaised_neverLowered() {
    fixture.redis().command("SET", "n", "v1");
    assertThat(raiseCounter("v1", "7")).isEqualTo("raised");
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo("7");
    assertThat(raiseCounter("v1", "5")).isEqualTo("raised");
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo("7");
  }

  @Test
  void freeLockOrAnotherOwner_changesNothing() {
    assertThat(raiseCounter("v1", "7")).isEqualTo("none");
    fixture.redis().command("SET", "n", "v2");
    assertThat(raiseCounter("v1", "7")).isEqualTo("other");
    assertThat(fixture.snapshot()).containsOnlyKeys("n");
  }

  @Test
  void largeNumber_isKeptExactly() {
    fixture.redis().command("SET", "n", "v1");
    assertThat(raiseCounter("v1", "9007199254740991")).isEqualTo("raised");
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo("9007199254740991");
  }
}
