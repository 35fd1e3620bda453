package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class HoldLockScriptTest extends ScriptTestBase {

  static final String MINIMUM_HOLD_ID = "hold:0000000000000007";

  static Object setMinimumHold(
      ScriptFixture fixture, String session, String epoch, String request) {
    return fixture.run(
        Script.SET_MINIMUM_HOLD,
        fixture.lockKeys().forInspection(),
        session,
        epoch,
        request,
        "600000");
  }

  @Test
  void minimumHold_isQueuedOnceAheadOfWaiters_evenWhenOutOfMemory() {
    fixture.session("s").holder("r", "s").fairWaiter("r1", "s").outOfMemory();
    assertThat(setMinimumHold(fixture, "s", "3", "r")).isEqualTo("stored");
    assertThat(setMinimumHold(fixture, "s", "3", "r")).isEqualTo("stored");
    assertThat(fixture.queued()).containsExactly(MINIMUM_HOLD_ID, "r1");
  }

  @Test
  void nonHolder_changesNothing() {
    fixture.session("s").expiredSession("expired").holder("r", "s").waiter("r1", "s");
    Map<String, String> before = fixture.snapshot();
    assertThat(setMinimumHold(fixture, "s", "3", "r1")).isEqualTo("not-holding");
    assertThat(setMinimumHold(fixture, "s", "2", "r")).isEqualTo("stale");
    assertThat(setMinimumHold(fixture, "expired", "3", "r")).isEqualTo("gone");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void sweep_keepsTheMinimumHoldOfADeadHolder_untilItExpires() {
    setMinimumHold(fixture.session("s").holder("r", "s"), "s", "3", "r");
    String[] keys = fixture.lockKeys().forRequests();
    assertThat(fixture.isInSweepIndex(fixture.recordKey())).isTrue();
    assertThat(fixture.expiredSession("s").run(Script.SWEEP_LOCK, keys)).isEqualTo("kept");
    assertThat(fixture.queued()).containsExactly(MINIMUM_HOLD_ID);
    assertThat(fixture.expiredSession(MINIMUM_HOLD_ID).run(Script.SWEEP_LOCK, keys))
        .isEqualTo("removed");
  }

  @Test
  void readerWhoseLockKeyWasDeleted_isNotHolding_andTheKeyIsNotRecreated() {
    fixture.session("s").sharedHolder("r", "s", 1).redis().command("DEL", fixture.recordKey());
    Object reply = setMinimumHold(fixture, "s", "3", "r");
    assertThat(fixture.redis().command("GET", fixture.recordKey())).isNull();
    assertThat(reply).isEqualTo("not-holding");
  }
}
