package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.HoldLockScriptTest.HOLD;
import static dev.holdfast.redis.script.HoldLockScriptTest.hold;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EndHoldScriptTest {

  private static Object end(ScriptStage stage) {
    return stage.run(Script.END_HOLD, stage.lock().forInspection(), HOLD);
  }

  @ParameterizedTest
  @EnumSource
  void liveHolder_keepsTheLock(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      hold(stage.session("s").held("r", "s").waitsFair("r1", "s"), "s", "3", "r");
      assertThat(end(stage)).isEqualTo("ended");
      assertThat(end(stage)).isEqualTo("none");
      assertThat(stage.text(stage.record())).contains(" r s ");
    }
  }

  @ParameterizedTest
  @EnumSource
  void afterADeadHolder_theWaiterIsServed_evenWithoutMemory(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      hold(stage.session("s").session("t").held("r", "s").waitsFair("r1", "t"), "s", "3", "r");
      assertThat(end(stage.expired("s").outOfMemory())).isEqualTo("ended");
      assertThat(stage.text(stage.record())).contains(" r1 t ");
    }
  }

  @ParameterizedTest
  @EnumSource
  void holdOfAnotherLock_stays(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      Map<String, String> before = stage.session(HOLD).everything();
      assertThat(end(stage)).isEqualTo("none");
      assertThat(stage.everything()).isEqualTo(before);
    }
  }
}
