package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The fixture's leases have the sequence 7. A session is recovered if it was renewed just now. */
class ReclaimLockScriptTest extends ScriptTestBase {

  @BeforeEach
  void crash() {
    fixture.session("s", 30_000).session("recovered", 30_000).session("old").mark(0);
  }

  private String reclaim(String units, int sequence) {
    return reclaim("s", "3", units, sequence, 0);
  }

  private String reclaim(String session, String epoch, String units, int sequence, int millis) {
    String[] arguments = {
      session, epoch, "r", "t\tn", units, "%016d".formatted(sequence), "" + millis, " ! key by"
    };
    return run(Script.RECLAIM_LOCK, fixture.lockKeys().forRequests(), arguments);
  }

  private void assertRefused(String units, int sequence) {
    assertThat(callExpectingNoChange(() -> reclaim(units, sequence))).isEqualTo("not-holding");
  }

  private long bound() {
    return Long.parseLong(fixture.stringValue(fixture.recordKey()).substring(2, 15));
  }

  @Test
  void lostLease_isWrittenWithItsSequence_evenOutOfMemory() {
    fixture.outOfMemory();
    assertThat(reclaim("all", 8)).isEqualTo("stored");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("- 0000000000000 0000000000000008 r s t\tn");
    assertThat(fixture.isInSweepIndex(fixture.recordKey())).isTrue();
    assertThat(callExpectingNoChange(() -> reclaim("all", 8))).isEqualTo("stored");
  }

  @Test
  void lostHandoff_leavesTheQueue_whichKeepsItsOrder() {
    fixture.holder("r0", "old").waiter("r", "s").waiter("r1", "old").waiter("r2", "old");
    assertThat(reclaim("all", 8)).isEqualTo("stored");
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("w ").contains(" r s ");
    assertThat(fixture.queued()).containsExactly("r1", "r2");
    assertThat(fixture.revocations("old")).isEqualTo("null");
  }

  @Test
  void afterAnyGrant_isRefused() {
    fixture.sequenceCounter(101);
    assertRefused("all", 8);
  }

  @Test
  void sequenceThatTheServerHadSeen_isRefused() {
    fixture.mark(8);
    assertRefused("all", 8);
    assertThat(reclaim("all", 9)).isEqualTo("stored");
  }

  @Test
  void laterLease_stays() {
    fixture.holder("r0", "old");
    assertRefused("all", 6);
    assertRefused("1", 6);
    fixture.redis().command("DEL", fixture.recordKey());
    fixture.sharedHolder("r0", "old", 1);
    assertRefused("all", 6);
    assertThat(reclaim("1", 6)).isEqualTo("stored");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r0", 1, "r", 1));
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("2");
  }

  @Test
  void earlierWriter_givesWayToAReader_andIsRevokedIfItHasRecovered() {
    fixture.holder("r0", "recovered");
    try (RawRedis subscriber = fixture.subscribe("recovered")) {
      assertThat(reclaim("1", 8)).isEqualTo("stored");
      assertThat(nextMessage(subscriber)).isEqualTo("revoke r0 ! key by");
    }
    assertThat(fixture.revocations("recovered")).matches("\\d{13}\nr0 ! key by");
    assertThat(fixture.currentHolder()).isEqualTo(" ");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r", 1));
  }

  @Test
  void writerThatGaveWayToAReader_canReclaimItsDowngradedLease() {
    fixture.mark(7).holder("r0", "old");
    assertThat(reclaim("1", 8)).isEqualTo("stored");
    String[] keys = fixture.lockKeys().forRequests();
    String[] downgraded = {"recovered", "3", "r0", "t\tn", "1", "%016d".formatted(7), "0", ""};
    assertThat(run(Script.RECLAIM_LOCK, keys, downgraded)).isEqualTo("stored");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r0", 1, "r", 1));
  }

  @Test
  void earlierReaders_giveWayToAWriter_withinTheWorkLimit() {
    for (int i = 0; i < 1_001; i++) {
      fixture.sharedHolder("r" + i, "old", 1);
    }
    assertThat(reclaim("all", 8)).isEqualTo("more");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("1");
    assertThat(reclaim("all", 8)).isEqualTo("stored");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", fixture.recordKey());
  }

  @Test
  void requestOfAnotherSession_isNotTaken() {
    fixture.holder("r", "recovered");
    assertRefused("all", 7);
  }

  @Test
  void leaseTime_isRestored_evenIfTheStoredOneHasPassed_butNeverShortened() {
    long now = fixture.nowMillis();
    fixture.holder("r", "s", now - 1).sequenceCounter(101);
    assertThat(reclaim("s", "3", "all", 7, 60_000)).isEqualTo("stored");
    assertThat(bound()).isBetween(now + 60_000, fixture.nowMillis() + 60_001);
    assertThat(callExpectingNoChange(() -> reclaim("s", "3", "all", 7, 1))).isEqualTo("stored");
  }

  @Test
  void permits_needNoCount() {
    fixture.semaphore();
    assertThat(reclaim("2", 6)).isEqualTo("stored");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("2");
  }

  @Test
  void permits_mayExceedTheirCount() {
    fixture.semaphore();
    fixture.permits(3).sharedHolder("r0", "old", 2);
    assertThat(reclaim("2", 6)).isEqualTo("stored");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("4");
  }

  @ForEachRejectedCaller
  void rejectedCaller_changesNothing(String session, String epoch, String reply) {
    fixture.expiredSession("expired");
    assertThat(callExpectingNoChange(() -> reclaim(session, epoch, "all", 8, 0))).isEqualTo(reply);
  }
}
