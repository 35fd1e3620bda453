package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExpireHashScriptTest extends HashScriptTestBase {

  private Object expire(String field, String expiry, String minimum) {
    return fixture.run(Script.EXPIRE_HASH, KEY, field, "5", expiry, minimum, "channel", "");
  }

  @Test
  void renewalAfterRelease_createsNothing() {
    writeHash(OWN_FIELD, "5");
    assertThat(expire(OWN_FIELD, "0", "-1")).isEqualTo("done");
    assertThat(expire(OWN_FIELD, "60000", "-1")).isEqualTo("none");
    assertThat(fixture.snapshot()).isEmpty();
  }

  @Test
  void delayedRelease_keepsALaterGrantOfTheSameRequest() {
    writeHash(OWN_FIELD, "6");
    assertThat(expire(OWN_FIELD, "0", "0")).isEqualTo("other");
    assertThat(fixture.field("n", OWN_FIELD)).isEqualTo("6");
  }

  @Test
  void minimumHold_survivesRenewalAndRelease_whenOutOfMemory() {
    writeHash(OWN_FIELD, "5");
    fixture.outOfMemory();
    expire(OWN_FIELD, "60000", "3600000");
    expire(OWN_FIELD, "60000", "-1");
    expire(OWN_FIELD, "0", "-1");
    assertThat(fixture.millisLeft("n")).isGreaterThan(3_000_000);
  }

  @Test
  void revokedMinimumHold_keepsTheRemainingLeaseTime() {
    writeHash(OWN_FIELD, "5");
    expire(OWN_FIELD, "600000", "3600000");
    expire("holdfast hf ", "-1", "0");
    assertThat(fixture.millisLeft("n")).isBetween(500_000L, 600_000L);
    assertThat(fixture.field("n", OWN_FIELD)).isEqualTo("5");
  }

  @Test
  void applicationData_isLeftAlone() {
    assertOnApplicationData(() -> expire(OWN_FIELD, "0", "0"), "other");
  }
}
