package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InspectLatchScriptTest extends LatchScriptTestBase {

  private String inspect(String session, String epoch) {
    return latch.run(Script.INSPECT_LATCH, session, epoch);
  }

  @Test
  void neverSet_returnsZeros() {
    assertThat(inspect("s", "3")).isEqualTo("applied 0 0 0");
  }

  @Test
  void openRound_returnsTheRemainingCount_andChangesNothing() {
    latch.openRound(3, "c1").waiter("w", "other");
    assertThat(callExpectingNoChange(() -> inspect("s", "3"))).isEqualTo("applied 7 5 2");
  }

  @Test
  void endedRound_returnsCountZero() {
    latch.endedRound();
    assertThat(inspect("s", "4")).isEqualTo("applied 7 5 0");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_isRejected(String session, String epoch, String reply) {
    latch.openRound(3);
    assertThat(inspect(session, epoch)).isEqualTo(reply);
  }
}
