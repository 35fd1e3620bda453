package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HoldLockScriptTest {

  static final String HOLD = "hold:0000000000000007";

  static Object hold(ScriptStage stage, String session, String epoch, String request) {
    return stage.run(
        Script.HOLD_LOCK, stage.lock().forInspection(), session, epoch, request, "600000");
  }

  @ParameterizedTest
  @EnumSource
  void queuesOnceAheadOfWaiters_evenWithoutMemory(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      stage.session("s").held("r", "s").waitsFair("r1", "s").outOfMemory();
      assertThat(hold(stage, "s", "3", "r")).isEqualTo("stored");
      assertThat(hold(stage, "s", "3", "r")).isEqualTo("stored");
      assertThat(stage.queued()).containsExactly(HOLD, "r1");
    }
  }

  @ParameterizedTest
  @EnumSource
  void callerThatDoesNotHold_changesNothing(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      stage.session("s").expired("over").held("r", "s").waits("r1", "s");
      Map<String, String> before = stage.everything();
      assertThat(hold(stage, "s", "3", "r1")).isEqualTo("not-holding");
      assertThat(hold(stage, "s", "2", "r")).isEqualTo("stale");
      assertThat(hold(stage, "over", "3", "r")).isEqualTo("gone");
      assertThat(stage.everything()).isEqualTo(before);
    }
  }

  @ParameterizedTest
  @EnumSource
  void sweep_keepsTheHoldOfADeadHolder_untilItExpires(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      hold(stage.session("s").held("r", "s"), "s", "3", "r");
      String[] keys = stage.lock().forRequests();
      assertThat(stage.isIndexed(stage.record())).isTrue();
      assertThat(stage.expired("s").run(Script.SWEEP_LOCK, keys)).isEqualTo("kept");
      assertThat(stage.queued()).containsExactly(HOLD);
      assertThat(stage.expired(HOLD).run(Script.SWEEP_LOCK, keys)).isEqualTo("removed");
    }
  }

  @ParameterizedTest
  @EnumSource
  void readerWhoseRecordWasDeleted_leavesNoMalformedRecord(RedisVersion version) {
    try (ScriptStage stage = ScriptStage.on(version.assumeAvailable())) {
      stage.session("s").shares("r", "s", 1).redis().command("DEL", stage.record());
      Object answer = hold(stage, "s", "3", "r");
      assertThat(stage.redis().command("GET", stage.record())).isNull();
      assertThat(answer).isEqualTo("not-holding");
    }
  }
}
