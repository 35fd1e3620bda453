package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TakePlainScriptTest extends ScriptTestBase {

  private static final String FENCING_COUNTER_KEY = "holdfast:fence:n";

  private String acquire(String value) {
    return String.valueOf(
        fixture.run(Script.ACQUIRE_PLAIN, new String[] {"n", FENCING_COUNTER_KEY}, value, "50000"));
  }

  private long sequence(String reply) {
    assertThat(reply).matches("granted \\d+");
    return Long.parseLong(reply.substring(8));
  }

  @Test
  void freeLock_isGranted_andSequenceIsTheClockWithLow20BitsCleared() {
    long before = fixture.nowMillis() * 1_000;
    long sequence = sequence(acquire("v1"));
    assertThat(sequence % (1 << 20)).isZero();
    assertThat(sequence).isBetween(before - (1 << 20), (fixture.nowMillis() + 1) * 1_000);
    assertThat(fixture.stringValue("n")).isEqualTo("v1");
    assertThat(fixture.millisLeft("n")).isBetween(40_000L, 50_000L);
    assertThat(fixture.stringValue(FENCING_COUNTER_KEY)).isEqualTo(Long.toString(sequence));
    assertThat(fixture.millisLeft(FENCING_COUNTER_KEY)).isBetween(86_000_000L, 86_400_000L);
  }

  @Test
  void counterAheadOfTheClock_isIncremented() {
    fixture.redis().command("SET", FENCING_COUNTER_KEY, "8000000000000001");
    assertThat(acquire("v1")).isEqualTo("granted 8000000000000002");
  }

  @Test
  void exhaustedCounter_grantsNothing() {
    fixture.redis().command("SET", FENCING_COUNTER_KEY, "9007199254740991");
    assertThat(acquire("v1")).isEqualTo("exhausted");
    assertThat(fixture.stringValue("n")).isEqualTo("null");
  }

  @Test
  void heldLock_changesNothing_andReturnsTheTtl() {
    fixture.redis().command("SET", "n", "anything", "PX", "30000");
    assertThat(acquire("v1")).matches("held others (2\\d{4}|30000) anything");
    fixture.redis().command("SET", "n", "hf:anything", "PX", "30000");
    assertThat(acquire("v1")).matches("held ours (2\\d{4}|30000) hf:anything");
    fixture.redis().command("SET", "n", "anything");
    assertThat(acquire("v1")).isEqualTo("held others -1 anything");
    assertThat(fixture.snapshot()).containsOnlyKeys("n");
  }

  @Test
  void backwardClockStep_ttlIsCappedAtTheTtlStoredInTheValue() {
    fixture.redis().command("SET", "n", "hf:20000:x", "PX", "3600000");
    assertThat(acquire("v1")).isEqualTo("held ours 20000 hf:20000:x");
    assertThat(fixture.millisLeft("n")).isBetween(10_000L, 20_000L);
    fixture.redis().command("SET", "n", "other:20000:x", "PX", "3600000");
    assertThat(acquire("v1")).startsWith("held others 3");
    assertThat(fixture.millisLeft("n")).isGreaterThan(3_000_000L);
  }

  @Test
  void eachLock_hasItsOwnCounter() {
    fixture.redis().command("SET", "holdfast:fence:other", "8000000000000001");
    assertThat(sequence(acquire("v1"))).isLessThan(8_000_000_000_000_000L);
  }
}
