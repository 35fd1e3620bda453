package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReleaseLockScriptTest extends ScriptTestBase {

  private String release(String session, String request) {
    return release(session, "3", request);
  }

  private String release(String session, String epoch, String request) {
    String[] keys = fixture.lockKeys().forRequests();
    return run(Script.RELEASE_LOCK, keys, session, epoch, request);
  }

  /** Asserts that a release does not find the request and changes nothing. */
  private void assertReleaseIsANoOp(String session, String request, String lockState) {
    assertThat(callExpectingNoChange(() -> release(session, request)))
        .isEqualTo("not-holding " + lockState);
  }

  @ParameterizedTest
  @CsvSource({
    "missing, 3, forgotten, r missing",
    "s, 2, stale, r s",
    "s, 4, released free, none",
    "expired, 3, released free, none"
  })
  void uncontendedRelease_rejectsMissingSessionAndStaleConnection_butIgnoresSessionExpiry(
      String session, String epoch, String reply, String holder) {
    fixture
        .session("s")
        .expiredSession("expired")
        .holder("r", session)
        .sweepIndexEntry(fixture.recordKey(), 0);
    assertThat(release(session, epoch, "r")).isEqualTo(reply);
    assertThat(fixture.currentHolder()).isEqualTo(holder);
    assertThat(fixture.isInSweepIndex(fixture.recordKey())).isEqualTo(!holder.equals("none"));
  }

  @Test
  void holderWithoutWaiters_leavesNoKeys() {
    fixture.session("s").holder("r", "s");
    assertThat(release("s", "r")).isEqualTo("released free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
    assertReleaseIsANoOp("s", "r", "free");
  }

  @Test
  void holderWithWaiters_handsOffToTheFirst_withOneMessage() {
    fixture.session("s").session("w").holder("r", "s").waiter("r1", "w").waiter("r2", "w");
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(release("s", "r")).isEqualTo("released held");
      assertThat(nextMessage(waiter)).matches("grant r1 [0-9]{16} others \\{hf:0}:l:n");
      assertNoMessage(waiter);
    }
    assertThat(fixture.currentHolder()).isEqualTo("r1 w");
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("w 0000000000000 ");
    assertThat(fixture.hashField("{hf:0}:s", "#"))
        .isEqualTo(fixture.stringValue(fixture.recordKey()).substring(16, 32));
    assertThat(fixture.queued()).containsExactly("r2");
    assertThat(fixture.hashField(fixture.waitersKey(), "r1")).isEqualTo("null");
    assertThat(fixture.millisLeft(fixture.recordKey())).isEqualTo(-1);
    assertReleaseIsANoOp("s", "r", "held");
  }

  @Test
  void handoff_incrementsTheSequenceCounter_evenIfItIsAheadOfTheClock() {
    fixture.session("s").session("w").sequenceCounter(4_000_000_000_000_000L);
    fixture.holder("r", "s").fairWaiter("r1", "w");
    release("s", "r");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .startsWith("- 0000000000000 4000000000000001 r1 w ");
  }

  @Test
  void lastWaiter_isGranted_withoutTheWaitersFlag() {
    fixture.session("s").session("w").holder("r", "s").waiter("r1", "w");
    try (RawRedis waiter = fixture.subscribe("w")) {
      release("s", "r");
      assertThat(nextMessage(waiter)).contains(" alone ");
    }
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("- ");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:l:n");
  }

  @Test
  void waiter_isRemoved_andTheHolderStays() {
    fixture.session("s").session("h").holder("r0", "h").waiter("r1", "h").waiter("r", "s");
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.queued()).containsExactly("r1");
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("w ");
    assertReleaseIsANoOp("s", "r", "held");
  }

  @Test
  void lastWaiter_isRemoved_andTheWaitersFlagIsCleared() {
    fixture.session("s").session("h").holder("r0", "h").waiter("r", "s");
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("- ");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:l:n");
  }

  @Test
  void unknownRequest_affectsNoOtherRequest() {
    fixture.session("s").session("h").holder("r0", "h").waiter("r1", "s");
    assertReleaseIsANoOp("s", "r", "held");
    assertReleaseIsANoOp("s", "r0x", "held");
    assertReleaseIsANoOp("s", "", "held");
  }

  @Test
  void freeLock_repliesNotHolding() {
    fixture.session("s");
    assertReleaseIsANoOp("s", "r", "free");
  }

  @Test
  void waiterBehindADeadHolder_isRemoved_andTheNextIsGranted() {
    fixture.session("s").session("w").holder("r0", "h").waiter("r", "s").fairWaiter("r1", "w");
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.currentHolder()).isEqualTo("r1 w");
  }

  @Test
  void deadHolderWithoutWaiters_isRemoved() {
    fixture.session("s").holder("r0", "h");
    assertThat(release("s", "r")).isEqualTo("not-holding free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
  }

  @Test
  void requestOfAnotherSession_isReleasedToo() {
    fixture.session("s").session("older").holder("r", "older");
    assertThat(release("s", "r")).isEqualTo("released free");
  }

  @Test
  void unsubscribedWaiters_areSkipped_andTheLockStaysFreeIfNoneIsSubscribed() {
    fixture.session("s").session("unsubscribed").session("w").holder("r", "s");
    fixture.waiter("r1", "unsubscribed").waiter("r2", "unsubscribed").waiter("r3", "w");
    try (RawRedis waiter = fixture.subscribe("w")) {
      release("s", "r");
      assertThat(waiter.awaitPush(TIMEOUT)).isPresent();
    }
    assertThat(fixture.currentHolder()).isEqualTo("r3 w");
    assertThat(fixture.queued()).containsExactly("r1", "r2");
    assertThat(release("w", "r3")).isEqualTo("released free");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000000   ");
    assertThat(fixture.queued()).containsExactly("r1", "r2");
    assertReleaseIsANoOp("w", "r3", "free");
    assertThat(release("unsubscribed", "r1")).isEqualTo("released free");
    assertThat(release("unsubscribed", "r2")).isEqualTo("released free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
  }

  @Test
  void fairWaiter_isNotSkipped_butOvertakesUnsubscribedWaiters() {
    fixture.session("s").session("unsubscribed").session("fair").session("w").holder("r", "s");
    fixture.waiter("r1", "unsubscribed").fairWaiter("r2", "fair").waiter("r3", "w");
    try (RawRedis waiter = fixture.subscribe("w")) {
      release("s", "r");
      assertNoMessage(waiter);
    }
    assertThat(fixture.currentHolder()).isEqualTo("r2 fair");
    assertThat(fixture.queued()).containsExactly("r1", "r3");
  }

  @Test
  void manyDeadWaiters_areDroppedOverSeveralCalls() {
    fixture.session("s").session("w").holder("r", "s");
    for (int i = 0; i < 150; i++) {
      fixture.waiter("dead-" + i, "h");
    }
    fixture.fairWaiter("r1", "w");
    assertThat(release("s", "r")).isEqualTo("released more");
    assertThat(fixture.queued()).hasSize(51);
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000000   ");
    assertThat(release("s", "r")).isEqualTo("not-holding held");
    assertThat(fixture.currentHolder()).isEqualTo("r1 w");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").holder("r", "s").waiter("r1", "s");
    Map<String, String> before = fixture.snapshot();
    for (String request : List.of("r", "r1", "r2")) {
      assertThat(release(session, epoch, request)).isEqualTo(reply);
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void outOfMemory_stillReleasesAndHandsOff(boolean waiters) {
    fixture.session("s").session("w").holder("r", "s");
    if (waiters) {
      fixture.fairWaiter("r1", "w");
    }
    fixture.outOfMemory();
    assertThat(release("s", "r")).isEqualTo(waiters ? "released held" : "released free");
    assertThat(fixture.currentHolder()).isEqualTo(waiters ? "r1 w" : "none");
  }

  @Test
  void outOfMemory_stillCancelsAWaiter() {
    fixture.session("s").session("h").holder("r0", "h").waiter("r", "s").outOfMemory();
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("- ");
    assertThat(fixture.queued()).isEmpty();
  }
}
