package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LookPlainScriptTest extends ScriptTestBase {

  private static final String FENCING_COUNTER_KEY = "holdfast:fence:n";

  private String inspect() {
    return String.valueOf(
        fixture.run(Script.INSPECT_PLAIN, new String[] {"n", FENCING_COUNTER_KEY}));
  }

  @Test
  void missingKey_isFree() {
    fixture.redis().command("SET", FENCING_COUNTER_KEY, "7");
    assertThat(inspect()).isEqualTo("free");
  }

  @Test
  void held_returnsTtlCounterAndValue() {
    fixture.redis().command("SET", "n", "a b", "PX", "90000");
    assertThat(inspect()).matches("held (8\\d{4}|90000) 0 a b");
    fixture.redis().command("SET", FENCING_COUNTER_KEY, "7");
    fixture.redis().command("SET", "n", "v1");
    assertThat(inspect()).isEqualTo("held -1 7 v1");
  }
}
