package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HoldLockScriptTest {

  static final String HOLD = "hold:0000000000000007";

  static Object hold(ScriptFixture fixture, String session, String epoch, String request) {
    return fixture.run(
        Script.HOLD_LOCK, fixture.lock().forInspection(), session, epoch, request, "600000");
  }

  @ParameterizedTest
  @EnumSource
  void queuesOnceAheadOfWaiters_evenWhenOutOfMemory(RedisVersion version) {
    try (ScriptFixture fixture = ScriptFixture.on(version.assumeAvailable())) {
      fixture.session("s").holder("r", "s").fairWaiter("r1", "s").outOfMemory();
      assertThat(hold(fixture, "s", "3", "r")).isEqualTo("stored");
      assertThat(hold(fixture, "s", "3", "r")).isEqualTo("stored");
      assertThat(fixture.queued()).containsExactly(HOLD, "r1");
    }
  }

  @ParameterizedTest
  @EnumSource
  void callerThatDoesNotHold_changesNothing(RedisVersion version) {
    try (ScriptFixture fixture = ScriptFixture.on(version.assumeAvailable())) {
      fixture.session("s").expiredSession("over").holder("r", "s").waiter("r1", "s");
      Map<String, String> before = fixture.snapshot();
      assertThat(hold(fixture, "s", "3", "r1")).isEqualTo("not-holding");
      assertThat(hold(fixture, "s", "2", "r")).isEqualTo("stale");
      assertThat(hold(fixture, "over", "3", "r")).isEqualTo("gone");
      assertThat(fixture.snapshot()).isEqualTo(before);
    }
  }

  @ParameterizedTest
  @EnumSource
  void sweep_keepsTheHoldOfADeadHolder_untilItExpires(RedisVersion version) {
    try (ScriptFixture fixture = ScriptFixture.on(version.assumeAvailable())) {
      hold(fixture.session("s").holder("r", "s"), "s", "3", "r");
      String[] keys = fixture.lock().forRequests();
      assertThat(fixture.isIndexed(fixture.record())).isTrue();
      assertThat(fixture.expiredSession("s").run(Script.SWEEP_LOCK, keys)).isEqualTo("kept");
      assertThat(fixture.queued()).containsExactly(HOLD);
      assertThat(fixture.expiredSession(HOLD).run(Script.SWEEP_LOCK, keys)).isEqualTo("removed");
    }
  }

  @ParameterizedTest
  @EnumSource
  void readerWhoseRecordWasDeleted_leavesNoMalformedRecord(RedisVersion version) {
    try (ScriptFixture fixture = ScriptFixture.on(version.assumeAvailable())) {
      fixture.session("s").sharer("r", "s", 1).redis().command("DEL", fixture.record());
      Object reply = hold(fixture, "s", "3", "r");
      assertThat(fixture.redis().command("GET", fixture.record())).isNull();
      assertThat(reply).isEqualTo("not-holding");
    }
  }
}
