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

  private ScriptStage stage;

  @BeforeEach
  void open() {
    stage = ScriptStage.on(version.assumeAvailable()).session("s").expired("over");
  }

  @AfterEach
  void close() {
    stage.close();
  }

  /** Always without memory, which is when the sweep is needed most. */
  private Object sweep() {
    stage.indexed(stage.record(), 61_000).outOfMemory();
    Object reply = stage.run(Script.SWEEP_LOCK, stage.lock().forRequests());
    stage.redis().command("CONFIG", "SET", "maxmemory", "0");
    return reply;
  }

  private void assertRemoved() {
    assertThat(sweep()).isEqualTo("removed");
    assertThat(stage.everything()).containsOnlyKeys("{hf:0}:s");
    assertThat(stage.isIndexed(stage.record())).isFalse();
  }

  @Test
  void deadHolderAndWaiters_areRemoved() {
    stage.held("r", "over").waits("r1", "over").waitsFair("r2", "absent");
    assertRemoved();
  }

  @Test
  void expiredLeasesOfALiveSession_areRemoved() {
    long past = stage.nowMillis() - 1;
    stage.held("r", "s", past);
    assertRemoved();
    stage.shares("r", "s", 1, past, past);
    assertRemoved();
  }

  @Test
  void entryOfALockThatAnOlderClientReleased_isRemoved() {
    assertRemoved();
  }

  @Test
  void semaphore_keepsItsPermits() {
    stage.semaphore().permits(2).shares("r", "over", 2).waits("r1", "over", 1);
    assertThat(sweep()).isEqualTo("removed");
    assertThat(stage.everything()).containsOnlyKeys("{hf:0}:s", stage.record());
  }

  @Test
  void liveHolder_isKept_andIsNoLongerDue() {
    stage.held("r", "s").waits("r1", "over");
    assertThat(sweep()).isEqualTo("kept");
    assertThat(stage.holder()).isEqualTo("r s");
    assertThat(stage.due()).isEmpty();
    assertThat(stage.run(Script.RELEASE_LOCK, stage.lock().forRequests(), "s", "3", "r"))
        .isEqualTo("released free");
    assertThat(stage.everything()).containsOnlyKeys("{hf:0}:s");
  }

  @Test
  void liveWaiterOfADeadHolder_keepsItsPlace() {
    stage.held("r", "over").waits("r1", "s");
    Map<String, String> before = stage.everything();
    assertThat(sweep()).isEqualTo("kept");
    assertThat(stage.everything()).isEqualTo(before);
  }

  @Test
  void ttlsOfOlderClients_areRemoved() {
    stage.shares("r", "s", 1).waits("r1", "s");
    stage.redis().command("PEXPIRE", stage.holders(), ScriptStage.DAY);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(stage.lock().forRequests()).allMatch(key -> stage.millisLeft(key) == -1);
  }

  @Test
  void manyDeadSharers_areRemovedInSteps_andTheCountStaysExact() {
    stage.semaphore().permits(1_000).shares("live", "s", 3);
    for (int i = 0; i < 120; i++) {
      stage.shares("dead-" + i, "over", 2);
    }
    assertThat(sweep()).isEqualTo("more");
    assertThat(stage.due()).containsExactly(stage.record());
    assertThat(stage.sharers()).hasSizeBetween(21, 23);
    assertThat(Integer.parseInt(stage.field(stage.waiters(), "#")))
        .isEqualTo(2 * stage.sharers().size() + 1);
    assertThat(sweep()).isEqualTo("kept");
    assertThat(stage.sharers()).isEqualTo(Map.of("live", 3));
    assertThat(stage.field(stage.waiters(), "#")).isEqualTo("3");
  }
}
