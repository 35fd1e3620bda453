package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.HoldLockScriptTest.HOLD;
import static dev.holdfast.redis.script.HoldLockScriptTest.hold;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class EndHoldScriptTest extends ScriptTestBase {

  private static Object endHold(ScriptFixture fixture) {
    return fixture.run(Script.END_HOLD, fixture.lock().forInspection(), HOLD);
  }

  @Test
  void liveHolder_keepsTheLock() {
    hold(fixture.session("s").holder("r", "s").fairWaiter("r1", "s"), "s", "3", "r");
    assertThat(endHold(fixture)).isEqualTo("ended");
    assertThat(endHold(fixture)).isEqualTo("none");
    assertThat(fixture.text(fixture.record())).contains(" r s ");
  }

  @Test
  void deadHolder_waiterIsGranted_evenWhenOutOfMemory() {
    hold(fixture.session("s").session("t").holder("r", "s").fairWaiter("r1", "t"), "s", "3", "r");
    assertThat(endHold(fixture.expiredSession("s").outOfMemory())).isEqualTo("ended");
    assertThat(fixture.text(fixture.record())).contains(" r1 t ");
  }

  @Test
  void holdOfAnotherLock_isKept() {
    Map<String, String> before = fixture.session(HOLD).snapshot();
    assertThat(endHold(fixture)).isEqualTo("none");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }
}
