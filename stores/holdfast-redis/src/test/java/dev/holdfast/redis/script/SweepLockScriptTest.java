package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class SweepLockScriptTest {

  @Parameter RedisVersion version;

  private ScriptFixture fixture;

  @BeforeEach
  void open() {
    fixture = ScriptFixture.on(version.assumeAvailable()).session("s").expiredSession("over");
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Always runs out of memory, which is when the sweep is needed most. */
  private Object sweep() {
    fixture.indexed(fixture.record(), 61_000).outOfMemory();
    Object reply = fixture.run(Script.SWEEP_LOCK, fixture.lock().forRequests());
    fixture.redis().command("CONFIG", "SET", "maxmemory", "0");
    return reply;
  }

  private void assertRemoved() {
    assertThat(sweep()).isEqualTo("removed");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
    assertThat(fixture.isIndexed(fixture.record())).isFalse();
  }

  @Test
  void deadHolderAndWaiters_areRemoved() {
    fixture.holder("r", "over").waiter("r1", "over").fairWaiter("r2", "absent");
    assertRemoved();
  }

  @Test
  void expiredLeasesOfALiveSession_areRemoved() {
    long past = fixture.nowMillis() - 1;
    fixture.holder("r", "s", past);
    assertRemoved();
    fixture.sharer("r", "s", 1, past, past);
    assertRemoved();
  }

  @Test
  void entryOfALockThatAnOlderClientReleased_isRemoved() {
    assertRemoved();
  }

  @Test
  void semaphore_keepsItsPermits() {
    fixture.semaphore().permits(2).sharer("r", "over", 2).waiter("r1", "over", 1);
    assertThat(sweep()).isEqualTo("removed");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", fixture.record());
  }

  @Test
  void liveHolder_isKept_andIsNoLongerDue() {
    fixture.holder("r", "s").waiter("r1", "over");
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
    assertThat(fixture.dueForSweep()).isEmpty();
    assertThat(fixture.run(Script.RELEASE_LOCK, fixture.lock().forRequests(), "s", "3", "r"))
        .isEqualTo("released free");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
  }

  @Test
  void liveWaiterOfADeadHolder_keepsItsPosition() {
    fixture.holder("r", "over").waiter("r1", "s");
    Map<String, String> before = fixture.snapshot();
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void ttlsOfOlderClients_areRemoved() {
    fixture.sharer("r", "s", 1).waiter("r1", "s");
    fixture.redis().command("PEXPIRE", fixture.holders(), ScriptFixture.DAY_MILLIS);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.lock().forRequests()).allMatch(key -> fixture.millisLeft(key) == -1);
  }

  @Test
  void manyDeadSharers_areRemovedInSteps_andTheCountStaysExact() {
    fixture.semaphore().permits(1_000).sharer("live", "s", 3);
    for (int i = 0; i < 120; i++) {
      fixture.sharer("dead-" + i, "over", 2);
    }
    assertThat(sweep()).isEqualTo("more");
    assertThat(fixture.dueForSweep()).containsExactly(fixture.record());
    assertThat(fixture.sharers()).hasSizeBetween(21, 23);
    assertThat(Integer.parseInt(fixture.field(fixture.waiters(), "#")))
        .isEqualTo(2 * fixture.sharers().size() + 1);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(fixture.sharers()).isEqualTo(Map.of("live", 3));
    assertThat(fixture.field(fixture.waiters(), "#")).isEqualTo("3");
  }
}
