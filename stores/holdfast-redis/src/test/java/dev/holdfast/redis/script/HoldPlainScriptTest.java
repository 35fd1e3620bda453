package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class HoldPlainScriptTest {

  private static final String VALUE = "hf:90000:id";
  private static final long TTL = 90_000;
  private static final long HOUR = 3_600_000;

  private final ScriptStage stage;

  HoldPlainScriptTest(RedisVersion version) {
    stage = ScriptStage.on(version.assumeAvailable());
    stage.redis().command("SET", "n", VALUE, "PX", "90000");
  }

  @AfterEach
  void close() {
    stage.close();
  }

  private String hold(long lease, int edition, long minimum) {
    return String.valueOf(
        stage.run(
            Script.HOLD_PLAIN,
            new String[] {"n", "counter", "state"},
            VALUE,
            "" + lease,
            "7",
            "0",
            "" + edition,
            "" + minimum,
            "" + Math.max(TTL, minimum)));
  }

  private long left(String key) {
    return Long.parseLong(String.valueOf(stage.redis().command("PTTL", key)));
  }

  @Test
  void lateRenewalsAndRivals_doNotShortenIt() {
    String[] keys = {"n", "counter"};
    assertThat(hold(TTL, 2, HOUR)).isEqualTo("updated");
    assertThat(hold(TTL, 1, 1)).isEqualTo("updated");
    assertThat(stage.run(Script.EXTEND_PLAIN, keys, VALUE, "90000", "7", "0"))
        .isEqualTo("extended");
    assertThat(stage.run(Script.TAKE_PLAIN, keys, "hf:1:rival", "1"))
        .asString()
        .startsWith("held ours");
    assertThat(left("n")).isGreaterThan(HOUR / 2);
  }

  @Test
  void release_leavesTheHold_andALateRenewalDoesNotReviveTheLease() {
    hold(TTL, 1, TTL / 2);
    assertThat(left("n")).isGreaterThan(TTL / 2);
    assertThat(hold(0, 1, TTL / 2)).isEqualTo("updated");
    assertThat(hold(TTL, 1, TTL / 2)).isEqualTo("none");
    assertThat(left("n")).isBetween(1L, TTL / 2);
  }

  @Test
  void removal_leavesOnlyTheCounter() {
    hold(TTL, 1, 876_000 * HOUR);
    assertThat(left("counter")).isGreaterThan(left("n"));
    assertThat(hold(0, 2, 0)).isEqualTo("updated");
    assertThat(hold(TTL, 1, HOUR)).isEqualTo("none");
    assertThat(stage.redis().command("EXISTS", "n", "state")).isEqualTo(0L);
    assertThat(left("counter")).isBetween(1L, 24 * HOUR);
  }

  @Test
  void anotherHolder_isUntouched() {
    stage.redis().command("SET", "n", "hf:5:hf:5:rival");
    assertThat(hold(0, 9, 0)).isEqualTo("other");
    assertThat(left("n")).isEqualTo(-1);
  }
}
