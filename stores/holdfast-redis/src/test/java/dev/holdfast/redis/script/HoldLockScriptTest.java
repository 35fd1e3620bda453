package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class HoldLockScriptTest extends ScriptTestBase {

  static final String HOLD = "hold:0000000000000007";

  static Object hold(ScriptFixture fixture, String session, String epoch, String request) {
    return fixture.run(
        Script.HOLD_LOCK, fixture.lock().forInspection(), session, epoch, request, "600000");
  }

  @Test
  void minimumHold_isQueuedOnceAheadOfWaiters_evenWhenOutOfMemory() {
    fixture.session("s").holder("r", "s").fairWaiter("r1", "s").outOfMemory();
    assertThat(hold(fixture, "s", "3", "r")).isEqualTo("stored");
    assertThat(hold(fixture, "s", "3", "r")).isEqualTo("stored");
    assertThat(fixture.queued()).containsExactly(HOLD, "r1");
  }

  @Test
  void nonHolder_changesNothing() {
    fixture.session("s").expiredSession("expired").holder("r", "s").waiter("r1", "s");
    Map<String, String> before = fixture.snapshot();
    assertThat(hold(fixture, "s", "3", "r1")).isEqualTo("not-holding");
    assertThat(hold(fixture, "s", "2", "r")).isEqualTo("stale");
    assertThat(hold(fixture, "expired", "3", "r")).isEqualTo("gone");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void sweep_keepsTheHoldOfADeadHolder_untilItExpires() {
    hold(fixture.session("s").holder("r", "s"), "s", "3", "r");
    String[] keys = fixture.lock().forRequests();
    assertThat(fixture.isIndexed(fixture.record())).isTrue();
    assertThat(fixture.expiredSession("s").run(Script.SWEEP_LOCK, keys)).isEqualTo("kept");
    assertThat(fixture.queued()).containsExactly(HOLD);
    assertThat(fixture.expiredSession(HOLD).run(Script.SWEEP_LOCK, keys)).isEqualTo("removed");
  }

  @Test
  void readerWhoseRecordWasDeleted_leavesNoMalformedRecord() {
    fixture.session("s").sharedHolder("r", "s", 1).redis().command("DEL", fixture.record());
    Object reply = hold(fixture, "s", "3", "r");
    assertThat(fixture.redis().command("GET", fixture.record())).isNull();
    assertThat(reply).isEqualTo("not-holding");
  }
}
