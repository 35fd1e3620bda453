package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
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
class DeleteLatchScriptTest {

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

  private String delete(String round) {
    return fixture.run(Script.DELETE_LATCH, "s", "3", round);
  }

  @Test
  void openRound_isDeleted_andWaitersAreNotified() {
    Map<String, String> before = fixture.snapshot();
    fixture.openRound(3, "c1").waiter("w", "other");
    try (RawRedis subscriber = fixture.base().subscribe("other")) {
      assertThat(delete("7")).isEqualTo("applied 0 0 0");
      assertThat(LatchFixture.nextMessage(subscriber))
          .isEqualTo("latch w 0000000000000007 deleted");
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
    assertThat(delete("7")).isEqualTo("other 0 0 0");
  }

  @Test
  void endedRound_isDeleted() {
    Map<String, String> before = fixture.snapshot();
    fixture.endedRound();
    assertThat(delete("7")).isEqualTo("applied 0 0 0");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void otherRound_isKept() {
    fixture.openRound(3, "c1").waiter("w", "other");
    Map<String, String> before = fixture.snapshot();
    assertThat(delete("6")).isEqualTo("other 7 5 2");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void manyWaiters_areRemovedInOneCall() {
    fixture.openRound(3);
    for (int i = 0; i < 1_001; i++) {
      fixture.waiter("w" + i, "other");
    }
    assertThat(delete("7")).isEqualTo("applied 0 0 0");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.KEYS[3]);
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.openRound(3).waiter("w", "other");
    Map<String, String> before = fixture.snapshot();
    assertThat(fixture.run(Script.DELETE_LATCH, session, epoch, "7")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_stillDeletes() {
    fixture.openRound(3, "c1").waiter("w", "other").base().outOfMemory();
    assertThat(delete("7")).isEqualTo("applied 0 0 0");
  }
}
