package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.HoldLockScriptTest.MINIMUM_HOLD_ID;
import static dev.holdfast.redis.script.HoldLockScriptTest.setMinimumHold;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class EndHoldScriptTest extends ScriptTestBase {

  private static Object endMinimumHold(ScriptFixture fixture) {
    return fixture.run(
        Script.END_MINIMUM_HOLD, fixture.lockKeys().forInspection(), MINIMUM_HOLD_ID);
  }

  @Test
  void liveHolder_keepsTheLock() {
    setMinimumHold(fixture.session("s").holder("r", "s").fairWaiter("r1", "s"), "s", "3", "r");
    assertThat(endMinimumHold(fixture)).isEqualTo("ended");
    assertThat(endMinimumHold(fixture)).isEqualTo("none");
    assertThat(fixture.stringValue(fixture.recordKey())).contains(" r s ");
  }

  @Test
  void deadHolder_waiterIsGranted_evenWhenOutOfMemory() {
    setMinimumHold(
        fixture.session("s").session("t").holder("r", "s").fairWaiter("r1", "t"), "s", "3", "r");
    assertThat(endMinimumHold(fixture.expiredSession("s").outOfMemory())).isEqualTo("ended");
    assertThat(fixture.stringValue(fixture.recordKey())).contains(" r1 t ");
  }

  @Test
  void minimumHoldOfAnotherLock_isKept() {
    Map<String, String> before = fixture.session(MINIMUM_HOLD_ID).snapshot();
    assertThat(endMinimumHold(fixture)).isEqualTo("none");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }
}
