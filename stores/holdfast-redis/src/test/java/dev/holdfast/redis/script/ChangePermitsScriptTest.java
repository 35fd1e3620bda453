package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisErrorException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangePermitsScriptTest extends ScriptTestBase {

  @BeforeEach
  void setUp() {
    fixture.semaphore().session("s");
  }

  private String change(String id, String action, int permits) {
    return change("s", "3", id, action, permits);
  }

  private String change(String session, String epoch, String id, String action, int permits) {
    return change(session, epoch, id, action, permits, 0);
  }

  private String change(
      String session, String epoch, String id, String action, int permits, long ageMillis) {
    String[] keys = fixture.lockKeys().forRequests();
    String number = Integer.toString(permits);
    return run(
        Script.CHANGE_PERMITS, keys, session, epoch, id, action, number, Long.toString(ageMillis));
  }

  /**
   * Returns the semaphore's stored value without timestamps: the permit count, then the ids of its
   * recent changes, newest first.
   */
  private String storedValue() {
    return fixture.stringValue(fixture.recordKey()).replaceAll("[0-9]{13}:", "");
  }

  private void assertUnchanged(String reply, String id, String action, int permits) {
    assertThat(callExpectingNoChange(() -> change(id, action, permits))).isEqualTo(reply);
  }

  @Test
  void set_isPermanent_andAppliedOnce() {
    assertThat(change("c1", "set", 3)).isEqualTo("changed 3");
    assertThat(storedValue()).isEqualTo("3 c1");
    assertThat(fixture.millisLeft(fixture.recordKey())).isEqualTo(-1);
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:m:n");
    assertUnchanged("changed 3", "c1", "set", 3);
    assertUnchanged("already-set 3", "c2", "set", 7);
  }

  @Test
  void add_isIdempotent() {
    change("c1", "set", 3);
    assertThat(change("c2", "add", 2)).isEqualTo("changed 5");
    assertUnchanged("changed 5", "c2", "add", 2);
    assertThat(change("c3", "add", -4)).isEqualTo("changed 1");
    assertUnchanged("changed 1", "c2", "add", 2);
    assertThat(storedValue()).isEqualTo("1 c3 c2 c1");
  }

  @Test
  void lastHundredChanges_areDeduplicated() {
    change("first", "set", 0);
    for (int i = 1; i < 100; i++) {
      change("c" + i, "add", 1);
    }
    assertUnchanged("changed 99", "first", "set", 0);
    assertThat(change("c100", "add", 1)).isEqualTo("changed 100");
    assertThat(change("first", "set", 0)).isEqualTo("already-set 100");
    assertUnchanged("changed 100", "c1", "add", 1);
  }

  @Test
  void addRetriedAfterManyChanges_isAppliedOnlyIfItCannotBeADuplicate() {
    change("first", "set", 0);
    change("lost", "add", 1);
    for (int i = 0; i < 100; i++) {
      change("c" + i, "add", 1);
    }
    assertThat(callExpectingNoChange(() -> change("s", "3", "lost", "add", 1, 60_000)))
        .isEqualTo("unknown");
    assertThat(change("s", "3", "c50", "add", 1, 60_000)).isEqualTo("changed 101");
    await().until(() -> System.currentTimeMillis() - oldestChangeMillis() > 20);
    assertThat(change("s", "3", "never-arrived", "add", 1, 10)).isEqualTo("changed 102");
  }

  private long oldestChangeMillis() {
    String record = fixture.stringValue(fixture.recordKey());
    return Long.parseLong(record.substring(record.lastIndexOf(' ') + 1, record.lastIndexOf(':')));
  }

  @Test
  void outOfRange_changesNothing() {
    change("c1", "set", 3);
    assertUnchanged("out-of-range 3", "c2", "add", -4);
    assertUnchanged("out-of-range 3", "c2", "add", Integer.MAX_VALUE);
  }

  @ParameterizedTest
  @CsvSource({"add, 1", "delete, 0"})
  void permitsNotSet_isReported(String action, int permits) {
    assertUnchanged("not-set", "c", action, permits);
  }

  @Test
  void increase_grantsWaiters() {
    fixture
        .permits(1)
        .session("w")
        .sharedHolder("r", "s", 1)
        .waiter("r1", "w", 1)
        .waiter("r2", "w", 2);
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(change("c", "add", 2)).isEqualTo("changed 3");
      assertThat(nextMessage(waiter)).matches("grants 1 others r1 [0-9]{16} \\{hf:0}:m:n");
    }
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r", "r1");
    assertThat(fixture.queued()).containsExactly("r2");
  }

  @Test
  void decrease_refusesOversizedWaiters_withOneMessagePerClient() {
    fixture.permits(3).session("w").session("v").sharedHolder("r", "s", 2);
    fixture.waiter("r1", "w", 3).waiter("r2", "v", 2).waiter("r3", "w", 3).waiter("r4", "dead", 3);
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(change("c", "add", -1)).isEqualTo("changed 2");
      assertThat(nextMessage(waiter)).isEqualTo("refused r1 r3");
      assertNoMessage(waiter);
    }
    assertThat(fixture.queued()).containsExactly("r2");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r", 2));
  }

  @Test
  void delete_refusesWaiters_andKeepsHolders() {
    fixture.permits(3).session("w").sharedHolder("r", "s", 2).waiter("r1", "w", 2);
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(change("c", "delete", 0)).isEqualTo("changed 0");
      assertThat(nextMessage(waiter)).isEqualTo("refused r1");
    }
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:mw:n", "{hf:0}:mh:n");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r", 2));
    assertUnchanged("not-set", "c", "delete", 0);
  }

  @Test
  void delete_refusesManyWaitersOverSeveralCalls() {
    fixture.permits(0).session("w");
    for (int i = 0; i < 2300; i++) {
      fixture.waiter("r" + i, "w", 1);
    }
    assertThat(change("c", "delete", 0)).isEqualTo("more");
    assertThat(change("c", "delete", 0)).isEqualTo("more");
    assertThat(fixture.queued()).hasSize(100);
    assertThat(change("c", "delete", 0)).isEqualTo("not-set");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s");
    assertUnchanged("not-set", "c", "delete", 0);
  }

  @Test
  void manyWaiters_areGrantedOverSeveralCalls() {
    fixture.permits(0).session("w");
    for (int i = 0; i < 150; i++) {
      fixture.fairWaiter("r" + i, "w", 1);
    }
    assertThat(change("c", "add", 200)).isEqualTo("more");
    assertThat(fixture.sharedHolders()).hasSize(100);
    assertThat(change("c", "add", 200)).isEqualTo("changed 200");
    assertThat(fixture.sharedHolders()).hasSize(150);
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.expiredSession("expired").permits(3);
    Map<String, String> before = fixture.snapshot();
    for (String action : new String[] {"set", "add", "delete"}) {
      assertThat(change(session, epoch, "c", action, 1)).isEqualTo(reply);
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_refusesChanges_butAllowsDeletion() {
    fixture.permits(3).outOfMemory();
    assertThatThrownBy(() -> change("c", "add", 1))
        .isInstanceOf(RedisErrorException.class)
        .hasMessageContaining("OOM");
    assertThat(change("c", "delete", 0)).isEqualTo("changed 0");
  }
}
