package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettleLockScriptTest extends ScriptTestBase {

  private String startLeaseTime(String session, String epoch, String request, String leaseMillis) {
    String[] keys = fixture.lockKeys().forHolders();
    return run(Script.START_LEASE_TIME, keys, session, epoch, request, leaseMillis);
  }

  private long leaseDeadline() {
    return Long.parseLong(fixture.stringValue(fixture.recordKey()).substring(2, 15));
  }

  @Test
  void holder_leaseTimeStartsOnce() {
    fixture.session("s").holder("r", "s").waiter("r1", "s");
    long before = fixture.nowMillis();
    assertThat(startLeaseTime("s", "3", "r", "12000")).isEqualTo("settled");
    assertThat(leaseDeadline()).isBetween(before + 12_000, fixture.nowMillis() + 12_001);
    assertThat(fixture.stringValue(fixture.recordKey()))
        .endsWith(" 0000000000000007 r s thread\tnote");
    assertThat(callExpectingNoChange(() -> startLeaseTime("s", "3", "r", "9000")))
        .isEqualTo("settled");
  }

  @Test
  void sharedHolder_leaseTimeStartsOnce_andOtherHoldersAreUnaffected() {
    fixture.session("s").sharedHolder("r", "s", 1).sharedHolder("r1", "s", 1);
    long before = fixture.nowMillis();
    assertThat(startLeaseTime("s", "3", "r", "12000")).isEqualTo("settled");
    String text = fixture.hashField(fixture.waitersKey(), "r");
    long deadline = Long.parseLong(text.split(" ", 6)[4]);
    assertThat(deadline).isBetween(before + 12_000, fixture.nowMillis() + 12_001);
    assertThat(text).isEqualTo("h s 0000000000000007 1 " + deadline + " thread\tnote");
    assertThat(fixture.redis().command("ZSCORE", fixture.holdersKey(), "r").toString())
        .isEqualTo(Long.toString(deadline));
    assertThat(fixture.hashField(fixture.waitersKey(), "r1")).contains(" 1 0000000000000 ");
    assertThat(callExpectingNoChange(() -> startLeaseTime("s", "3", "r", "9000")))
        .isEqualTo("settled");
  }

  @Test
  void sharedHolderWithAnExpiredLease_repliesNotHolding() {
    fixture
        .session("s")
        .sharedHolder("r", "s", 1, fixture.nowMillis() - 1, fixture.nowMillis() - 1);
    assertUnchanged("not-holding", "s", "3", "r");
  }

  @ParameterizedTest
  @ValueSource(strings = {"r1", "r2", "rx"})
  void waiterOrUnknownRequest_repliesNotHolding(String request) {
    fixture.session("s").holder("r", "s").waiter("r1", "s");
    assertUnchanged("not-holding", "s", "3", request);
  }

  @Test
  void freeLock_repliesNotHolding() {
    fixture.session("s");
    assertUnchanged("not-holding", "s", "3", "r");
  }

  @Test
  void expiredLease_repliesNotHolding() {
    fixture.session("s").holder("r", "s", fixture.nowMillis() - 1);
    assertUnchanged("not-holding", "s", "3", "r");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").holder("r", "s");
    assertUnchanged(reply, session, epoch, "r");
  }

  @Test
  void outOfMemory_stillSetsTheLeaseTime() {
    fixture.session("s").holder("r", "s").outOfMemory();
    assertThat(startLeaseTime("s", "3", "r", "12000")).isEqualTo("settled");
    assertThat(leaseDeadline()).isPositive();
  }

  @Test
  void outOfMemory_stillSetsTheLeaseTimeOfASharedHolder() {
    fixture.semaphore().permits(2).session("s").sharedHolder("r", "s", 1).outOfMemory();
    assertThat(startLeaseTime("s", "3", "r", "12000")).isEqualTo("settled");
  }

  private void assertUnchanged(String reply, String session, String epoch, String request) {
    assertThat(callExpectingNoChange(() -> startLeaseTime(session, epoch, request, "2000")))
        .isEqualTo(reply);
  }
}
