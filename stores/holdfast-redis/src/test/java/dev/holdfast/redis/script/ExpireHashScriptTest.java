package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExpireHashScriptTest extends HashScriptTestBase {

  private Object expire(String field, String leaseMillis, String minimumHoldMillis) {
    return fixture.run(
        Script.EXPIRE_HASH, KEY, field, "5", leaseMillis, minimumHoldMillis, "channel", "");
  }

  @Test
  void renewalAfterRelease_createsNothing() {
    writeHash(HOLDFAST_OWNER_FIELD, "5");
    assertThat(expire(HOLDFAST_OWNER_FIELD, "0", "-1")).isEqualTo("done");
    assertThat(expire(HOLDFAST_OWNER_FIELD, "60000", "-1")).isEqualTo("none");
    assertThat(fixture.snapshot()).isEmpty();
  }

  @Test
  void delayedRelease_keepsALaterGrantOfTheSameRequest() {
    writeHash(HOLDFAST_OWNER_FIELD, "6");
    assertThat(expire(HOLDFAST_OWNER_FIELD, "0", "0")).isEqualTo("other");
    assertThat(fixture.hashField("n", HOLDFAST_OWNER_FIELD)).isEqualTo("6");
  }

  @Test
  void minimumHold_survivesRenewalAndRelease_whenOutOfMemory() {
    writeHash(HOLDFAST_OWNER_FIELD, "5");
    fixture.outOfMemory();
    expire(HOLDFAST_OWNER_FIELD, "60000", "3600000");
    expire(HOLDFAST_OWNER_FIELD, "60000", "-1");
    expire(HOLDFAST_OWNER_FIELD, "0", "-1");
    assertThat(fixture.millisLeft("n")).isGreaterThan(3_000_000);
  }

  @Test
  void revokedMinimumHold_keepsTheRemainingLeaseTime() {
    writeHash(HOLDFAST_OWNER_FIELD, "5");
    expire(HOLDFAST_OWNER_FIELD, "600000", "3600000");
    expire("holdfast hf ", "-1", "0");
    assertThat(fixture.millisLeft("n")).isBetween(500_000L, 600_000L);
    assertThat(fixture.hashField("n", HOLDFAST_OWNER_FIELD)).isEqualTo("5");
  }

  @Test
  void applicationData_isLeftAlone() {
    assertLeavesNonLockDataIntact(() -> expire(HOLDFAST_OWNER_FIELD, "0", "0"), "other");
  }
}
