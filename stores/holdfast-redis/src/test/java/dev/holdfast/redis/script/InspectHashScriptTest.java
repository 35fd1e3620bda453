package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InspectHashScriptTest extends HashScriptTestBase {

  private String inspect() {
    return run(Script.INSPECT_HASH, KEY);
  }

  @Test
  void onlyRedissonsHolder_isReported() {
    writeHash(REDISSON_CLIENT_ID + ":7", "2");
    assertThat(inspect()).matches("held [0-9]+ " + REDISSON_CLIENT_ID + " 7");
    writeHash("holdfast app:locks r1", "5");
    assertThat(inspect()).isEqualTo("none");
    assertLeavesNonLockDataIntact(this::inspect, "none");
  }
}
