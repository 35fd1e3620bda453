package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeaveLatchScriptTest extends LatchScriptTestBase {

  private String leave(String session, String epoch, String request) {
    return latch.run(Script.CANCEL_LATCH_AWAIT, session, epoch, request);
  }

  @Test
  void leave_removesOnlyThatWaiter() {
    latch.openRound(3).waiter("w", "s").waiter("w1", "s");
    assertThat(leave("s", "3", "w")).isEqualTo("left");
    assertThat(latch.waiterSession("w")).isEqualTo("null");
    assertThat(latch.waiterSession("w1")).isEqualTo("s");
    assertThat(leave("s", "3", "w")).isEqualTo("absent");
  }

  @Test
  void lastWaiter_leavesNoKey() {
    latch.openRound(3).waiter("w", "s");
    leave("s", "3", "w");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.WAITERS_KEY);
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    latch.openRound(3).waiter("w", "s");
    assertThat(callExpectingNoChange(() -> leave(session, epoch, "w"))).isEqualTo(reply);
  }

  @Test
  void outOfMemory_stillRemovesTheWaiter() {
    latch.openRound(3).waiter("w", "s");
    fixture.outOfMemory();
    assertThat(leave("s", "3", "w")).isEqualTo("left");
  }
}
