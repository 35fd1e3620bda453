package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class AwaitLatchScriptTest extends LatchScriptTestBase {

  private String await(String session, String request) {
    return latch.run(Script.AWAIT_LATCH, session, "3", request);
  }

  @Test
  void openRound_returnsItsState_andRegistersTheWaiter() {
    latch.openRound(3, "c1");
    assertThat(await("s", "w")).isEqualTo("applied 7 5 2");
    assertThat(latch.waiterSession("w")).isEqualTo("s");
    assertThat(latch.waitersMillisLeft()).isEqualTo(-1);
    assertThat(callExpectingNoChange(() -> await("s", "w"))).isEqualTo("applied 7 5 2");
  }

  @Test
  void repeatedAwait_removesTheTtlSetByAnOlderClientVersion() {
    latch.openRound(3).waiter("w", "s");
    fixture.redis().command("PEXPIRE", LatchFixture.WAITERS_KEY, "1000000");
    await("s", "w");
    assertThat(latch.waitersMillisLeft()).isEqualTo(-1);
  }

  @Test
  void newSession_takesOverTheRequest_andDeadWaitersAreRemoved() {
    latch.openRound(3).waiter("w", "expired").waiter("w1", "other").waiter("w2", "absent");
    assertThat(await("s", "w")).isEqualTo("applied 7 5 3");
    assertThat(latch.waiterSession("w")).isEqualTo("s");
    assertThat(latch.waiterSession("w1")).isEqualTo("other");
    assertThat(latch.waiterSession("w2")).isEqualTo("null");
  }

  @Test
  void missingOrEndedRound_registersNoWaiter() {
    assertThat(await("s", "w")).isEqualTo("applied 0 0 0");
    assertThat(latch.waiterSession("w")).isEqualTo("null");
    latch.endedRound();
    assertThat(await("s", "w")).isEqualTo("applied 7 5 0");
    assertThat(latch.waiterSession("w")).isEqualTo("null");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    latch.openRound(3).waiter("w1", "expired");
    assertThat(callExpectingNoChange(() -> latch.run(Script.AWAIT_LATCH, session, epoch, "w")))
        .isEqualTo(reply);
  }

  @Test
  void outOfMemory_registeredWaiterCanPoll_andChangeItsSession() {
    latch.openRound(3).waiter("w", "s");
    fixture.outOfMemory();
    assertThat(await("s", "w")).isEqualTo("applied 7 5 3");
    assertThat(await("other", "w")).isEqualTo("applied 7 5 3");
    assertThat(latch.waiterSession("w")).isEqualTo("other");
  }

  @Test
  void outOfMemory_newWaitersAreRefused() {
    latch.openRound(3);
    fixture.outOfMemory();
    assertThatThrownBy(() -> await("s", "w")).hasMessageContaining("OOM");
    assertThat(latch.waiterSession("w")).isEqualTo("null");
  }
}
