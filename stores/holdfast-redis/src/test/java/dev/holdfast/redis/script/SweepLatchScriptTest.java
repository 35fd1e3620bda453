package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class SweepLatchScriptTest {

  @Parameter RedisVersion version;

  private final String record = LatchStage.KEYS[1];
  private LatchStage latch;
  private ScriptStage stage;

  @BeforeEach
  void open() {
    latch = new LatchStage(version);
    stage = latch.stage().indexed(record, 61_000);
  }

  @AfterEach
  void close() {
    stage.close();
  }

  private String sweep() {
    stage.outOfMemory();
    return latch.run(Script.SWEEP_LATCH);
  }

  private void endedOverADayAgo(int round) {
    stage
        .redis()
        .command(
            "HSET",
            "{hf:0}:s",
            record,
            "9%d000 %016d".formatted(stage.nowMillis() - 61_000, round));
  }

  @Test
  void openRound_losesOnlyItsDeadWaiters() {
    latch.open(3, "c1").awaits("live", "s");
    Map<String, String> before = stage.everything();
    latch.awaits("dead", "over");
    assertThat(sweep()).isEqualTo("kept");
    assertThat(stage.everything()).isEqualTo(before);
    assertThat(latch.awaitingMillisLeft()).isEqualTo(-1);
    assertThat(stage.due()).isEmpty();
  }

  @Test
  void manyDeadWaiters_areRemovedInSteps_andTheRoundStays() {
    latch.open(3, "c1");
    for (int i = 0; i < 120; i++) {
      latch.awaits("dead-" + i, "absent");
    }
    assertThat(sweep()).isEqualTo("more");
    assertThat(sweep()).isEqualTo("removed");
    assertThat(latch.read()).isEqualTo("applied 7 5 2");
    assertThat(stage.isIndexed(record)).isFalse();
  }

  @Test
  void roundThatJustEnded_isKeptForADay() {
    long day = 86_400_000;
    long before = stage.nowMillis();
    latch.open(1).run(Script.COUNT_LATCH_DOWN, "s", "3", "c", "7");
    String entry = stage.field("{hf:0}:s", record);
    assertThat(Long.parseLong(entry.substring(1, 14)))
        .isBetween(before + day, stage.nowMillis() + day);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(stage.field("{hf:0}:s", record)).isEqualTo(entry);
    assertThat(latch.read()).isEqualTo("applied 7 5 0");
  }

  @Test
  void roundThatEndedOverADayAgo_isRemoved() {
    latch.ended().awaits("w", "over");
    endedOverADayAgo(7);
    assertThat(stage.due()).containsExactly(record);
    assertThat(sweep()).isEqualTo("removed");
    assertThat(stage.everything()).containsOnlyKeys("{hf:0}:s");
    assertThat(stage.isIndexed(record)).isFalse();
  }

  @Test
  void laterRoundOfAnOlderClient_getsItsOwnDay() {
    latch.ended();
    endedOverADayAgo(6);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(latch.latchMillisLeft()).isEqualTo(-1);
    assertThat(stage.due()).isEmpty();
  }
}
