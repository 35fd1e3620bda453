package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the {@code release-lock} Lua script with shared holders: readers and holders of semaphore
 * permits.
 */
class ReleaseSharedScriptTest extends ScriptTestBase {

  private String release(String session, String request) {
    return release(session, "3", request);
  }

  private String release(String session, String epoch, String request) {
    String[] keys = fixture.lockKeys().forRequests();
    return run(Script.RELEASE_LOCK, keys, session, epoch, request);
  }

  private void assertReleaseIsANoOp(String session, String request, String lockState) {
    assertThat(callExpectingNoChange(() -> release(session, request)))
        .isEqualTo("not-holding " + lockState);
  }

  @Test
  void lastReader_leavesNoKeys() {
    fixture.session("s").sharedHolder("r", "s", 1);
    assertThat(release("s", "r")).isEqualTo("released free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
    assertReleaseIsANoOp("s", "r", "free");
  }

  @Test
  void releaseOfOneReader_keepsTheOtherReaders() {
    fixture.session("s").sharedHolder("r", "s", 1).sharedHolder("r1", "s", 1);
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r1", 1));
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("1");
    assertReleaseIsANoOp("s", "r", "held");
  }

  @Test
  void lastReader_handsOffToAWriter() {
    fixture
        .session("s")
        .session("w")
        .sharedHolder("r", "s", 1)
        .waiter("r1", "w")
        .waiter("r2", "w", 1);
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(release("s", "r")).isEqualTo("released held");
      assertThat(nextMessage(waiter)).matches("grant r1 [0-9]{16} others \\{hf:0}:l:n");
    }
    assertThat(fixture.currentHolder()).isEqualTo("r1 w");
    assertThat(fixture.queued()).containsExactly("r2");
    assertThat(fixture.snapshot())
        .containsOnlyKeys("{hf:0}:s", "{hf:0}:l:n", "{hf:0}:q:n", "{hf:0}:w:n");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("null");
  }

  @Test
  void writer_handsOffToTheLeadingReaders_withOneMessagePerClient() {
    fixture.session("s").session("a").session("b").holder("r", "s");
    fixture.waiter("r1", "a", 1).waiter("r2", "b", 1).waiter("r3", "a", 1);
    fixture.waiter("r4", "b").waiter("r5", "a", 1);
    try (RawRedis a = fixture.subscribe("a");
        RawRedis b = fixture.subscribe("b")) {
      assertThat(release("s", "r")).isEqualTo("released held");
      assertThat(nextMessage(a)).matches("grants 2 others r1 [0-9]{16} r3 [0-9]{16} \\{hf:0}:l:n");
      assertThat(nextMessage(b)).matches("grants 1 others r2 [0-9]{16} \\{hf:0}:l:n");
      assertNoMessage(a);
    }
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r1", "r2", "r3");
    assertThat(fixture.queued()).containsExactly("r4", "r5");
    String last = fixture.hashField(fixture.waitersKey(), "r3").split(" ", 6)[2];
    assertThat(fixture.hashField("{hf:0}:s", "#")).isEqualTo(last);
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000000   ");
  }

  @Test
  void unsubscribedReaders_areSkipped_andStayQueued() {
    fixture.session("s").session("unsubscribed").session("a").holder("r", "s");
    fixture.waiter("r1", "unsubscribed", 1).waiter("r2", "a", 1).waiter("r3", "unsubscribed", 1);
    try (RawRedis a = fixture.subscribe("a")) {
      release("s", "r");
      assertThat(a.awaitPush(TIMEOUT)).isPresent();
    }
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r2");
    assertThat(release("a", "r2")).isEqualTo("released free");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000000   ");
    assertThat(fixture.queued()).containsExactly("r1", "r3");
  }

  @Test
  void cancelledWriter_admitsTheReadersBehindIt() {
    fixture
        .session("s")
        .session("a")
        .sharedHolder("r0", "a", 1)
        .waiter("r", "s")
        .fairWaiter("r1", "a", 1);
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r0", "r1");
  }

  @Test
  void expiredLease_repliesNotHolding_andIsRemoved() {
    fixture
        .session("s")
        .sharedHolder("r", "s", 1, fixture.nowMillis() - 1, fixture.nowMillis() - 1);
    assertThat(release("s", "r")).isEqualTo("not-holding free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
  }

  @Test
  void unknownRequest_affectsNoOtherRequest() {
    fixture.session("s").session("w").sharedHolder("r0", "s", 1).fairWaiter("r1", "w");
    assertThat(release("s", "x")).isEqualTo("not-holding held");
    assertReleaseIsANoOp("s", "x", "held");
    assertReleaseIsANoOp("s", "", "held");
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r0");
    assertThat(fixture.queued()).containsExactly("r1");
  }

  @Test
  void permits_areGrantedInFifoOrderWhileTheyFit() {
    fixture.semaphore().permits(4).session("s").session("w");
    fixture.sharedHolder("r", "s", 3).sharedHolder("r0", "s", 1);
    fixture.fairWaiter("r1", "w", 2).fairWaiter("r2", "w", 2).fairWaiter("r3", "w", 1);
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r0", 1, "r1", 2));
    assertThat(fixture.queued()).containsExactly("r2", "r3");
    assertThat(release("s", "r0")).isEqualTo("released held");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r1", 2, "r2", 2));
    assertThat(fixture.stringValue(fixture.recordKey())).isEqualTo("4 1000000000000:change-0");
  }

  @Test
  void permitsAfterAReduction_areNotGrantedUntilUsageFits() {
    fixture.semaphore().permits(1).session("s").session("w");
    fixture.sharedHolder("r", "s", 1).sharedHolder("r0", "s", 1).fairWaiter("r1", "w", 1);
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.queued()).containsExactly("r1");
    release("s", "r0");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r1", 1));
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").sharedHolder("r", "s", 1).waiter("r1", "s", 1);
    Map<String, String> before = fixture.snapshot();
    for (String request : List.of("r", "r1", "r2")) {
      assertThat(release(session, epoch, request)).isEqualTo(reply);
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_readersStillReleaseAndHandOff() {
    fixture.session("s").session("w").sharedHolder("r", "s", 1).fairWaiter("r1", "w").outOfMemory();
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.currentHolder()).isEqualTo("r1 w");
  }

  @Test
  void outOfMemory_permitsAreStillReleasedAndHandedOff() {
    fixture.semaphore().permits(1).session("s").session("w");
    fixture.sharedHolder("r", "s", 1).fairWaiter("r1", "w", 1).outOfMemory();
    assertThat(release("s", "r")).isEqualTo("released held");
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r1");
  }

  @ParameterizedTest
  @CsvSource({"all, false", "all, true", "1, false", "1, true", "free, false"})
  void expiredSharedHolder_whoseUnitsWereReassigned_isNotReportedReleased(
      String units, boolean newHolderReleased) {
    if (!units.equals("all")) {
      fixture.semaphore().permits(1);
    }
    fixture.session("s").session("t").sharedHolder("r", "s", 1).expiredSession("s");
    assertThat(run(Script.REQUEST_LOCK, fixture.lockKeys().forRequests(), "t", "3", "q", "", units))
        .matches("(granted|shared) .*");
    if (newHolderReleased) {
      assertThat(release("t", "q")).isEqualTo("released free");
    }
    assertThat(callExpectingNoChange(() -> release("s", "r"))).isEqualTo("gone");
  }
}
