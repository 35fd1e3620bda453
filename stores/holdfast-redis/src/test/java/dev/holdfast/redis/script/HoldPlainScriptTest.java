package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HoldPlainScriptTest extends ScriptTestBase {

  private static final String VALUE = "hf:90000:id";
  private static final long TTL = 90_000;
  private static final long HOUR = 3_600_000;

  @BeforeEach
  void setUp() {
    fixture.redis().command("SET", "n", VALUE, "PX", "90000");
  }

  private String extendWithMinimumHold(long leaseMillis, int version, long minimumHoldMillis) {
    return String.valueOf(
        fixture.run(
            Script.EXTEND_PLAIN_WITH_MINIMUM_HOLD,
            new String[] {"n", "counter", "state"},
            VALUE,
            "" + leaseMillis,
            "7",
            "0",
            "" + version,
            "" + minimumHoldMillis,
            "" + Math.max(TTL, minimumHoldMillis)));
  }

  private long millisLeft(String key) {
    return Long.parseLong(String.valueOf(fixture.redis().command("PTTL", key)));
  }

  @Test
  void lateRenewals_doNotUndoAnExtendedLeaseTime() {
    extendWithMinimumHold(TTL, 2, 0);
    extendWithMinimumHold(1, 1, 0);
    fixture.run(Script.EXTEND_PLAIN, new String[] {"n", "counter"}, VALUE, "1", "7", "0");
    assertThat(millisLeft("n")).isGreaterThan(TTL / 2);
  }

  @Test
  void lateRenewalsAndCompetingAcquires_doNotShortenTheMinimumHold() {
    String[] keys = {"n", "counter"};
    assertThat(extendWithMinimumHold(TTL, 2, HOUR)).isEqualTo("updated");
    assertThat(extendWithMinimumHold(TTL, 1, 1)).isEqualTo("updated");
    assertThat(fixture.run(Script.EXTEND_PLAIN, keys, VALUE, "90000", "7", "0"))
        .isEqualTo("extended");
    assertThat(fixture.run(Script.ACQUIRE_PLAIN, keys, "hf:1:rival", "1"))
        .asString()
        .startsWith("held ours");
    assertThat(millisLeft("n")).isGreaterThan(HOUR / 2);
  }

  @Test
  void release_keepsTheMinimumHold_andALateRenewalDoesNotRestoreTheLease() {
    extendWithMinimumHold(TTL, 1, TTL / 2);
    assertThat(millisLeft("n")).isGreaterThan(TTL / 2);
    assertThat(extendWithMinimumHold(0, 1, TTL / 2)).isEqualTo("updated");
    assertThat(extendWithMinimumHold(TTL, 1, TTL / 2)).isEqualTo("none");
    assertThat(millisLeft("n")).isBetween(1L, TTL / 2);
  }

  @Test
  void removingLeaseAndMinimumHold_leavesOnlyTheFencingCounter() {
    extendWithMinimumHold(TTL, 1, 876_000 * HOUR);
    assertThat(millisLeft("counter")).isGreaterThan(millisLeft("n"));
    assertThat(extendWithMinimumHold(0, 2, 0)).isEqualTo("updated");
    assertThat(extendWithMinimumHold(TTL, 1, HOUR)).isEqualTo("none");
    assertThat(fixture.redis().command("EXISTS", "n", "state")).isEqualTo(0L);
    assertThat(millisLeft("counter")).isBetween(1L, 24 * HOUR);
  }

  @Test
  void anotherHolder_isUntouched() {
    fixture.redis().command("SET", "n", "hf:5:hf:5:rival");
    assertThat(extendWithMinimumHold(0, 9, 0)).isEqualTo("other");
    assertThat(millisLeft("n")).isEqualTo(-1);
  }

  @ParameterizedTest
  @CsvSource({"5, 7", "9, 9"})
  void counter_isRaisedToTheLeasesNumber_butNeverLowered(String before, String after) {
    fixture.redis().command("SET", "counter", before);
    extendWithMinimumHold(TTL, 1, HOUR);
    assertThat(fixture.stringValue("counter")).isEqualTo(after);
  }

  @Test
  void leaseThatExpiredDuringItsMinimumHold_isNotRenewed() {
    extendWithMinimumHold(TTL, 1, HOUR);
    fixture.redis().command("PEXPIRE", "n", "" + HOUR / 2);
    assertThat(extendWithMinimumHold(TTL, 1, HOUR)).isEqualTo("none");
  }
}
