package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SweepLockScriptTest extends ScriptTestBase {

  @BeforeEach
  void setUp() {
    fixture.session("s").expiredSession("expired");
  }

  /**
   * Runs the sweep, which removes dead holders and waiters, while the server is out of memory. That
   * is when it is needed most.
   */
  private Object sweep() {
    fixture.sweepIndexEntry(fixture.recordKey(), 61_000).outOfMemory();
    Object reply = fixture.run(Script.SWEEP_LOCK, fixture.lockKeys().forRequests());
    fixture.redis().command("CONFIG", "SET", "maxmemory", "0");
    return reply;
  }

  private void assertRemoved() {
    assertThat(sweep()).isEqualTo("removed");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
    assertThat(fixture.isInSweepIndex(fixture.recordKey())).isFalse();
  }

  @Test
  void deadHolderAndWaiters_areRemoved() {
    fixture.holder("r", "expired").waiter("r1", "expired").fairWaiter("r2", "absent");
    assertRemoved();
  }

  @Test
  void expiredLeasesOfALiveSession_areRemoved() {
    long past = fixture.nowMillis() - 1;
    fixture.holder("r", "s", past);
    assertRemoved();
    fixture.sharedHolder("r", "s", 1, past, past);
    assertRemoved();
  }

  @Test
  void sweepIndexEntryLeftByAnOlderClientVersion_isRemoved() {
    assertRemoved();
  }

  @Test
  void semaphore_keepsItsPermits() {
    fixture.semaphore().permits(2).sharedHolder("r", "expired", 2).waiter("r1", "expired", 1);
    assertThat(sweep()).isEqualTo("removed");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", fixture.recordKey());
  }

  @Test
  void liveHolder_isKept_andTheLockIsNoLongerDueForASweep() {
    fixture.holder("r", "s").waiter("r1", "expired");
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
    assertThat(fixture.dueForSweep()).isEmpty();
    assertThat(fixture.run(Script.RELEASE_LOCK, fixture.lockKeys().forRequests(), "s", "3", "r"))
        .isEqualTo("released free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
  }

  @Test
  void liveWaiterOfADeadHolder_keepsItsPosition() {
    fixture.holder("r", "expired").waiter("r1", "s");
    assertThat(callExpectingNoChange(() -> sweep())).isEqualTo("kept");
  }

  @Test
  void ttlsSetByOlderClientVersions_areRemoved() {
    fixture.sharedHolder("r", "s", 1).waiter("r1", "s");
    fixture.redis().command("PEXPIRE", fixture.holdersKey(), ScriptFixture.DAY_MILLIS);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.lockKeys().forRequests()).allMatch(key -> fixture.millisLeft(key) == -1);
  }

  @Test
  void manyDeadSharedHolders_areRemovedOverSeveralCalls_andTheHeldPermitCountStaysExact() {
    fixture.semaphore().permits(1_000).sharedHolder("live", "s", 3);
    for (int i = 0; i < 120; i++) {
      fixture.sharedHolder("dead-" + i, "expired", 2);
    }
    assertThat(sweep()).isEqualTo("more");
    assertThat(fixture.dueForSweep()).containsExactly(fixture.recordKey());
    assertThat(fixture.sharedHolders()).hasSizeBetween(21, 23);
    assertThat(Integer.parseInt(fixture.hashField(fixture.waitersKey(), "#")))
        .isEqualTo(2 * fixture.sharedHolders().size() + 1);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("live", 3));
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("3");
  }
}
