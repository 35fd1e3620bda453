package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RebaseLockScriptTest extends ScriptTestBase {

  private String moveToSession(
      String session, String epoch, String request, String formerSessions) {
    String[] keys = fixture.lockKeys().forSessionMove();
    return run(Script.MOVE_REQUEST, keys, session, epoch, request, formerSessions);
  }

  @Test
  void holder_isMovedWithItsSequence() {
    fixture.session("fresh").session("old").holder("r", "old").waiter("r1", "old");
    assertThat(moveToSession("fresh", "3", "r", " x old ")).isEqualTo("held");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000007 r fresh thread\tnote");
    assertThat(fixture.millisLeft(fixture.recordKey())).isEqualTo(-1);
    assertThat(callExpectingNoChange(() -> moveToSession("fresh", "3", "r", " x old ")))
        .isEqualTo("held");
  }

  @Test
  void waiter_isMovedWithItsPosition() {
    fixture
        .session("fresh")
        .session("h")
        .holder("r0", "h")
        .fairWaiter("r", "old")
        .waiter("r1", "h");
    assertThat(moveToSession("fresh", "3", "r", " old ")).isEqualTo("queued");
    assertThat(fixture.queued()).containsExactly("r", "r1");
    assertThat(fixture.hashField(fixture.waitersKey(), "r"))
        .isEqualTo("f fresh 1700000000000 all thread\tnote");
    assertThat(callExpectingNoChange(() -> moveToSession("fresh", "3", "r", " old ")))
        .isEqualTo("queued");
  }

  @Test
  void sharedHolder_isMovedWithItsUnits() {
    fixture
        .semaphore()
        .permits(5)
        .session("fresh")
        .sharedHolder("r", "old", 3)
        .sharedHolder("r1", "old", 1);
    assertThat(moveToSession("fresh", "3", "r", " old ")).isEqualTo("shared 3");
    assertThat(fixture.hashField(fixture.waitersKey(), "r"))
        .isEqualTo("h fresh 0000000000000007 3 0000000000000 thread\tnote");
    assertThat(fixture.hashField(fixture.waitersKey(), "r1")).startsWith("h old ");
    assertThat(callExpectingNoChange(() -> moveToSession("fresh", "3", "r", " old ")))
        .isEqualTo("shared 3");
  }

  @Test
  void sharedHolderOutsideTheFormerSessions_isNotMoved() {
    fixture.session("fresh").session("fresher").sharedHolder("r", "fresher", 1);
    assertUnchanged("missing", "fresh", "3", "r");
  }

  @ParameterizedTest
  @ValueSource(strings = {"r", "r1", "unknown"})
  void requestOutsideTheFormerSessions_isNotMoved(String request) {
    fixture.session("fresh").session("fresher").holder("r", "fresher").waiter("r1", "fresher");
    assertUnchanged("missing", "fresh", "3", request);
  }

  @Test
  void sessionIdThatIsAPrefixOfAFormerSessionId_isNotMoved() {
    fixture.session("fresh").holder("r", "ol");
    assertUnchanged("missing", "fresh", "3", "r");
  }

  @Test
  void freeLock_repliesMissing() {
    fixture.session("fresh");
    assertUnchanged("missing", "fresh", "3", "r");
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, forgotten", "expired, 3, gone", "fresh, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("fresh").expiredSession("expired").holder("r", "old").waiter("r1", "old");
    assertUnchanged(reply, session, epoch, "r");
    assertUnchanged(reply, session, epoch, "r1");
  }

  @Test
  void outOfMemory_stillMoves() {
    fixture.session("fresh").holder("r", "old").waiter("r1", "old").outOfMemory();
    assertThat(moveToSession("fresh", "3", "r", " old ")).isEqualTo("held");
    assertThat(moveToSession("fresh", "3", "r1", " old ")).isEqualTo("queued");
  }

  private void assertUnchanged(String reply, String session, String epoch, String request) {
    assertThat(callExpectingNoChange(() -> moveToSession(session, epoch, request, " old ")))
        .isEqualTo(reply);
  }
}
