package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InspectHashScriptTest extends HashScriptStage {

  private String inspect() {
    return (String) stage.run(Script.INSPECT_HASH, KEY);
  }

  @Test
  void onlyRedissonsHolder_isReported() {
    hash(CLIENT + ":7", "2");
    assertThat(inspect()).matches("held [0-9]+ " + CLIENT + " 7");
    hash("holdfast app:locks r1", "5");
    assertThat(inspect()).isEqualTo("none");
    assertOnApplicationData(this::inspect, "none");
  }
}
