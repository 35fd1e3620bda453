package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShrinkLockScriptTest extends ScriptTestBase {

  private String shrink(String session, String epoch, String request, String keptUnits) {
    String[] keys = fixture.lockKeys().forRequests();
    return run(Script.RELEASE_SOME_UNITS, keys, session, epoch, request, keptUnits);
  }

  /**
   * Shrinks a grant, that is, releases all but {@code keptUnits} of its units (permits, or shares
   * of a lock). Repeats the call and asserts that the repetition changes nothing.
   */
  private void shrinkTwice(String request, String keptUnits) {
    assertThat(shrink("s", "3", request, keptUnits)).isEqualTo("shrunk");
    assertThat(callExpectingNoChange(() -> shrink("s", "3", request, keptUnits)))
        .isEqualTo("shrunk");
  }

  @Test
  void writer_becomesAReader_withItsSequenceAndLeaseDeadline() {
    long deadline = fixture.nowMillis() + 9_000;
    fixture.session("s").holder("r", "s", deadline);
    shrinkTwice("r", "1");
    assertThat(fixture.hashField(fixture.waitersKey(), "r"))
        .isEqualTo("h s 0000000000000007 1 " + deadline + " thread\tnote");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000000   ");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("1");
    assertThat(fixture.redis().command("ZSCORE", fixture.holdersKey(), "r").toString())
        .isEqualTo(Long.toString(deadline));
    for (String key :
        new String[] {fixture.recordKey(), fixture.waitersKey(), fixture.holdersKey()}) {
      assertThat(fixture.millisLeft(key)).isEqualTo(-1);
    }
  }

  @Test
  void writer_admitsTheLeadingReaders() {
    fixture.session("s").session("w").holder("r", "s");
    fixture.fairWaiter("r1", "w", 1).fairWaiter("r2", "w").fairWaiter("r3", "w", 1);
    shrinkTwice("r", "1");
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r", "r1");
    assertThat(fixture.queued()).containsExactly("r2", "r3");
  }

  @Test
  void writerThatKeepsAllUnits_staysExclusive() {
    fixture.session("s").holder("r", "s");
    shrinkTwice("r", "2147483647");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
  }

  @Test
  void permits_areReleasedInPart_andNeverIncreased() {
    fixture.semaphore().permits(4).session("s").session("w");
    fixture.sharedHolder("r", "s", 4).fairWaiter("r1", "w", 2);
    shrinkTwice("r", "3");
    assertThat(fixture.queued()).containsExactly("r1");
    shrinkTwice("r", "2");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r", 2, "r1", 2));
    shrinkTwice("r", "4");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r", 2, "r1", 2));
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("4");
  }

  @Test
  void manyWaitingReaders_areGrantedOverSeveralCalls() {
    fixture.session("s").session("w").holder("r", "s");
    for (int i = 0; i < 150; i++) {
      fixture.fairWaiter("r" + i, "w", 1);
    }
    assertThat(shrink("s", "3", "r", "1")).isEqualTo("more");
    assertThat(fixture.sharedHolders()).hasSize(101);
    assertThat(shrink("s", "3", "r", "1")).isEqualTo("shrunk");
    assertThat(fixture.sharedHolders()).hasSize(151);
  }

  @ParameterizedTest
  @ValueSource(strings = {"r1", "r2", "rx", ""})
  void waiterOrUnknownRequest_repliesNotHolding(String request) {
    fixture.session("s").holder("r", "s").waiter("r1", "s");
    assertUnchanged("not-holding", "s", "3", request);
  }

  @Test
  void freeLock_repliesNotHolding() {
    fixture.session("s");
    assertUnchanged("not-holding", "s", "3", "r");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void expiredLease_repliesNotHolding(boolean shared) {
    long past = fixture.nowMillis() - 1;
    fixture.session("s");
    if (shared) {
      fixture.sharedHolder("r", "s", 3, past, past);
    } else {
      fixture.holder("r", "s", past);
    }
    assertUnchanged("not-holding", "s", "3", "r");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").holder("r", "s");
    assertUnchanged(reply, session, epoch, "r");
  }

  @Test
  void outOfMemory_stillShrinks() {
    fixture.session("s").session("w").holder("r", "s").fairWaiter("r1", "w", 1).outOfMemory();
    assertThat(shrink("s", "3", "r", "1")).isEqualTo("shrunk");
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r", "r1");
  }

  private void assertUnchanged(String reply, String session, String epoch, String request) {
    assertThat(callExpectingNoChange(() -> shrink(session, epoch, request, "1"))).isEqualTo(reply);
  }
}
