package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeleteLatchScriptTest extends LatchScriptTestBase {

  private String delete(String round) {
    return latch.run(Script.DELETE_LATCH, "s", "3", round);
  }

  @Test
  void openRound_isDeleted_andWaitersAreNotified() {
    Map<String, String> before = fixture.snapshot();
    latch.openRound(3, "c1").waiter("w", "other");
    try (RawRedis subscriber = fixture.subscribe("other")) {
      assertThat(delete("7")).isEqualTo("applied 0 0 0");
      assertThat(nextMessage(subscriber)).isEqualTo("latch w 0000000000000007 deleted");
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
    assertThat(delete("7")).isEqualTo("other 0 0 0");
  }

  @Test
  void endedRound_isDeleted() {
    Map<String, String> before = fixture.snapshot();
    latch.endedRound();
    assertThat(delete("7")).isEqualTo("applied 0 0 0");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void otherRound_isKept() {
    latch.openRound(3, "c1").waiter("w", "other");
    assertThat(callExpectingNoChange(() -> delete("6"))).isEqualTo("other 7 5 2");
  }

  @Test
  void manyWaiters_areRemovedInOneCall() {
    latch.openRound(3);
    for (int i = 0; i < 1_001; i++) {
      latch.waiter("w" + i, "other");
    }
    assertThat(delete("7")).isEqualTo("applied 0 0 0");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.WAITERS_KEY);
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    latch.openRound(3).waiter("w", "other");
    assertThat(callExpectingNoChange(() -> latch.run(Script.DELETE_LATCH, session, epoch, "7")))
        .isEqualTo(reply);
  }

  @Test
  void outOfMemory_stillDeletes() {
    latch.openRound(3, "c1").waiter("w", "other");
    fixture.outOfMemory();
    assertThat(delete("7")).isEqualTo("applied 0 0 0");
  }
}
