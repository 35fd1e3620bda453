package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisVersion;
import java.util.List;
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
class CountLatchDownScriptTest {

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

  private String countDown(String request) {
    return fixture.run(Script.COUNT_LATCH_DOWN, "s", "3", request, "7");
  }

  @Test
  void openRound_countsEachRequestOnce() {
    fixture.openRound(3);
    assertThat(countDown("c1")).isEqualTo("applied 7 5 2");
    Map<String, String> after = fixture.snapshot();
    assertThat(countDown("c1")).isEqualTo("applied 7 5 2");
    assertThat(fixture.snapshot()).isEqualTo(after);
    assertThat(countDown("c2")).isEqualTo("applied 7 5 1");
    assertThat(fixture.latchMillisLeft()).isEqualTo(-1);
  }

  @Test
  void zero_endsTheRound_deletesItsCountDowns_andSetsNoTtl() {
    fixture.openRound(2, "c1");
    assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
    assertThat(fixture.latch())
        .isEqualTo("0000000000000007 0000000000000005 0000000000000000 setter");
    assertThat(fixture.latchMillisLeft()).isEqualTo(-1);
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.KEYS[2]);
    Map<String, String> after = fixture.snapshot();
    assertThat(List.of(countDown("c1"), countDown("c2"), countDown("c3")))
        .containsOnly("applied 7 5 0");
    assertThat(fixture.snapshot()).isEqualTo(after);
  }

  @Test
  void zero_notifiesWaitersOnce() {
    fixture.openRound(2, "c1").waiter("w", "other");
    try (RawRedis subscriber = fixture.base().subscribe("other")) {
      assertThat(countDown("c1")).isEqualTo("applied 7 5 1");
      assertThat(LatchFixture.receivesNothing(subscriber)).isTrue();
      assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
      assertThat(LatchFixture.nextMessage(subscriber))
          .isEqualTo("latch w 0000000000000007 counted");
      assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
      assertThat(LatchFixture.receivesNothing(subscriber)).isTrue();
    }
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.KEYS[3]);
  }

  @Test
  void manyWaiters_areNotifiedInSteps_byRepeatingTheCall() {
    fixture.openRound(1);
    for (int i = 0; i < 1_001; i++) {
      fixture.waiter("w" + i, "other");
    }
    assertThat(countDown("c1")).isEqualTo("more");
    assertThat(fixture.run(Script.INSPECT_LATCH, "s", "3")).isEqualTo("applied 7 5 0");
    assertThat(countDown("c1")).isEqualTo("more");
    assertThat(countDown("c1")).isEqualTo("applied 7 5 0");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.KEYS[3]);
  }

  @Test
  void otherRound_isNotCountedDown() {
    fixture.openRound(3, "c1");
    Map<String, String> before = fixture.snapshot();
    for (String round : List.of("6", "8", "5")) {
      assertThat(fixture.run(Script.COUNT_LATCH_DOWN, "s", "3", "c2", round))
          .isEqualTo("other 7 5 2");
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void missingLatch_isReported_andNotCreated() {
    Map<String, String> before = fixture.snapshot();
    assertThat(countDown("c1")).isEqualTo("other 0 0 0");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.openRound(1).waiter("w", "other");
    Map<String, String> before = fixture.snapshot();
    assertThat(fixture.run(Script.COUNT_LATCH_DOWN, session, epoch, "c1", "7")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_stillCountsDownToZero() {
    fixture.openRound(2).waiter("w", "other").base().outOfMemory();
    assertThat(countDown("c1")).isEqualTo("applied 7 5 1");
    assertThat(countDown("c1")).isEqualTo("applied 7 5 1");
    assertThat(countDown("c2")).isEqualTo("applied 7 5 0");
    assertThat(fixture.snapshot()).doesNotContainKeys(LatchFixture.KEYS[2], LatchFixture.KEYS[3]);
  }
}
