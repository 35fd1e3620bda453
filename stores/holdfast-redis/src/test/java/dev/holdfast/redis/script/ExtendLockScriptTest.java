package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExtendLockScriptTest extends ScriptTestBase {

  private String extend(String session, String epoch, String request, String leaseMillis) {
    return run(
        Script.EXTEND_LEASE_TIME,
        fixture.lockKeys().forHolders(),
        session,
        epoch,
        request,
        leaseMillis);
  }

  @Test
  void holder_isExtended_evenWithoutMemory_andNeverShortened() {
    long now = fixture.nowMillis();
    fixture.session("s").holder("r", "s", now + 20_000).outOfMemory();
    assertThat(extend("s", "3", "r", "600000")).isEqualTo("stored");
    assertThat(Long.parseLong(fixture.stringValue(fixture.recordKey()).substring(2, 15)))
        .isGreaterThanOrEqualTo(now + 600_000);
    assertUnchanged("stored", "s", "3", "r");
  }

  @Test
  void sharedHolder_isExtended_evenWithoutMemory_andNeverShortened() {
    long now = fixture.nowMillis();
    fixture.session("s").sharedHolder("r", "s", 1, now + 20_000, now + 20_000).outOfMemory();
    assertThat(extend("s", "3", "r", "600000")).isEqualTo("stored");
    assertThat(Long.parseLong(fixture.hashField(fixture.waitersKey(), "r").split(" ", 6)[4]))
        .isGreaterThanOrEqualTo(now + 600_000);
    assertUnchanged("stored", "s", "3", "r");
  }

  @ParameterizedTest
  @ValueSource(strings = {"r", "r1", "rx"})
  void expiredWaitingOrUnknownRequest_repliesNotHolding(String request) {
    fixture.session("s").holder("r", "s", fixture.nowMillis() - 1).waiter("r1", "s");
    assertUnchanged("not-holding", "s", "3", request);
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").holder("r", "s");
    assertUnchanged(reply, session, epoch, "r");
  }

  private void assertUnchanged(String reply, String session, String epoch, String request) {
    assertThat(callExpectingNoChange(() -> extend(session, epoch, request, "2000")))
        .isEqualTo(reply);
  }
}
