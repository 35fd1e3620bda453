package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExpireHashScriptTest extends HashScriptStage {

  private Object expire(String field, String expiry, String minimum) {
    return stage.run(Script.EXPIRE_HASH, KEY, field, "5", expiry, minimum, "channel", "");
  }

  @Test
  void renewalAfterRelease_createsNothing() {
    hash(OURS, "5");
    assertThat(expire(OURS, "0", "-1")).isEqualTo("done");
    assertThat(expire(OURS, "60000", "-1")).isEqualTo("none");
    assertThat(stage.everything()).isEmpty();
  }

  @Test
  void delayedRelease_leavesALaterGrantOfTheSameRequest() {
    hash(OURS, "6");
    assertThat(expire(OURS, "0", "0")).isEqualTo("other");
    assertThat(stage.field("n", OURS)).isEqualTo("6");
  }

  @Test
  void minimumHold_survivesRenewalAndRelease_withoutMemory() {
    hash(OURS, "5");
    stage.outOfMemory();
    expire(OURS, "60000", "3600000");
    expire(OURS, "60000", "-1");
    expire(OURS, "0", "-1");
    assertThat(stage.millisLeft("n")).isGreaterThan(3_000_000);
  }

  @Test
  void revokedMinimumHold_leavesTheTimeThatTheLeaseNeeds() {
    hash(OURS, "5");
    expire(OURS, "600000", "3600000");
    expire("holdfast hf ", "-1", "0");
    assertThat(stage.millisLeft("n")).isBetween(500_000L, 600_000L);
    assertThat(stage.field("n", OURS)).isEqualTo("5");
  }

  @Test
  void applicationData_isLeftAlone() {
    assertOnApplicationData(() -> expire(OURS, "0", "0"), "other");
  }
}
