package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class SetLatchScriptTest {

  @Parameter RedisVersion version;

  private LatchFixture fixture;

  @BeforeEach
  void open() {
    fixture = new LatchFixture(version);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private String set(String request, long round, String count) {
    return fixture.run(Script.SET_LATCH, "s", "3", request, Long.toString(round), count);
  }

  private static long round(String reply) {
    return Long.parseLong(reply.split(" ", -1)[1]);
  }

  @Test
  void neverSet_startsASeries() {
    long before = fixture.base().nowMillis() * 1_000;
    String reply = set("r", 0, "3");
    long round = round(reply);
    assertThat(round).isGreaterThanOrEqualTo(before);
    assertThat(reply).isEqualTo("applied " + round + " " + round + " 3");
    assertThat(fixture.latch()).isEqualTo("%016d %016d %016d r".formatted(round, round, 3));
    assertThat(fixture.latchMillisLeft()).isEqualTo(-1);
    assertThat(fixture.base().field(ScriptFixture.KEYS.sessions(), "#"))
        .isEqualTo("%016d".formatted(round));
    Map<String, String> after = fixture.snapshot();
    assertThat(set("r", 0, "3")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(after);
  }

  @Test
  void endedRound_isFollowedByARoundOfTheSameSeries_withoutATtl() {
    fixture.endedRound();
    String reply = set("r", 7, "2");
    assertThat(reply).isEqualTo("applied " + round(reply) + " 5 2");
    assertThat(fixture.latchMillisLeft()).isEqualTo(-1);
  }

  @Test
  void repeatedRequest_isRecognized_evenAfterItsRoundEnded() {
    fixture.endedRound();
    assertThat(set("setter", 0, "3")).isEqualTo("applied 7 5 0");
    assertThat(set("setter", 7, "3")).isEqualTo("applied 7 5 0");
  }

  @ParameterizedTest
  @CsvSource({"7", "0", "6"})
  void openRound_isKept(long round) {
    fixture.openRound(3, "c1");
    Map<String, String> before = fixture.snapshot();
    assertThat(set("r", round, "9")).isEqualTo("other 7 5 2");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({"0", "6", "8"})
  void roundOtherThanTheLast_changesNothing(long round) {
    fixture.endedRound();
    Map<String, String> before = fixture.snapshot();
    assertThat(set("r", round, "9")).isEqualTo("other 7 5 0");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void zero_endsImmediately_andSetsNoTtl() {
    assertThat(set("r", 0, "0")).endsWith(" 0");
    assertThat(fixture.latchMillisLeft()).isEqualTo(-1);
  }

  @Test
  void highestCount_isKeptExactly() {
    assertThat(set("r", 0, "9007199254740991")).endsWith(" 9007199254740991");
    assertThat(fixture.latch()).endsWith(" 9007199254740991 r");
  }

  @Test
  void leftoversOfAManuallyDeletedRecord_areCleared() {
    fixture.openRound(3, "c1", "c2").waiter("w", "other");
    fixture.base().redis().command("DEL", LatchFixture.KEYS[1]);
    assertThat(set("r", 0, "5")).endsWith(" 5");
    assertThat(fixture.snapshot()).doesNotContainKeys(LatchFixture.KEYS[2], LatchFixture.KEYS[3]);
  }

  @Test
  void waitersOfTheEndedRound_areNotifiedFirst_inSteps() {
    fixture.endedRound();
    for (int i = 0; i < 501; i++) {
      fixture.waiter("w" + i, "other");
    }
    assertThat(set("r", 7, "5")).isEqualTo("more");
    assertThat(fixture.latch()).endsWith(" setter");
    assertThat(set("r", 7, "5")).endsWith(" 5 5");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.KEYS[3]);
  }

  @Test
  void counterAheadOfTheClock_isIncremented_untilExhausted() {
    fixture.base().counter(9_007_199_254_740_989L);
    assertThat(set("r", 0, "1")).startsWith("applied 9007199254740990 ");
    assertThat(fixture.run(Script.COUNT_LATCH_DOWN, "s", "3", "c", "9007199254740990"))
        .isEqualTo("applied 9007199254740990 9007199254740990 0");
    assertThat(set("r1", 9_007_199_254_740_990L, "1")).startsWith("applied 9007199254740991 ");
    fixture.run(Script.COUNT_LATCH_DOWN, "s", "3", "c", "9007199254740991");
    assertThat(set("r2", 9_007_199_254_740_991L, "1")).isEqualTo("exhausted");
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    Map<String, String> before = fixture.snapshot();
    assertThat(fixture.run(Script.SET_LATCH, session, epoch, "r", "0", "3")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_isRefused_andStartsNoRound() {
    Map<String, String> before = fixture.snapshot();
    fixture.base().outOfMemory();
    assertThatThrownBy(() -> set("r", 0, "3")).hasMessageContaining("OOM");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }
}
