package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class InspectLockScriptTest extends ScriptTestBase {

  private List<String> inspect(int skipped) {
    Object reply =
        callExpectingNoChange(() ->
            fixture.run(
                Script.INSPECT_LOCK,
                fixture.lockKeys().forInspection(),
                Integer.toString(skipped)));
    return ((List<?>) reply).stream().map(String::valueOf).toList();
  }

  @Test
  void freeLock_hasNoRows() {
    assertThat(inspect(0)).containsExactly("end", "2147483647");
  }

  @Test
  void holderAndWaiters_areListedInOrder() {
    fixture.session("h", 900_000, 1_000_000).session("w", 300_000, 1_000_000);
    fixture.holder("r0", "h").waiter("r1", "w").fairWaiter("r2", "h");
    fixture.redis().command("HSET", "{hf:0}:i", "h", "42 host client");
    List<String> reply = inspect(0);
    assertThat(reply).hasSize(14);
    assertThat(reply.get(0)).isEqualTo("end");
    assertThat(Long.parseLong(reply.get(2))).isBetween(780_000L, 900_000L);
    assertThat(reply.subList(3, 6))
        .containsExactly(fixture.stringValue(fixture.recordKey()), "", "42 host client");
    assertThat(Long.parseLong(reply.get(6))).isBetween(180_000L, 300_000L);
    assertThat(reply.subList(7, 10))
        .containsExactly(fixture.hashField(fixture.waitersKey(), "r1"), "r1", "");
    assertThat(reply.subList(11, 14))
        .containsExactly(fixture.hashField(fixture.waitersKey(), "r2"), "r2", "42 host client");
  }

  @Test
  void deadHoldersAndWaiters_areOmitted() {
    fixture
        .session("w")
        .expiredSession("expired")
        .holder("r0", "expired")
        .waiter("r1", "expired")
        .waiter("r2", "w");
    assertThat(inspect(0)).hasSize(6).contains("r2");
    fixture.holder("r0", "w", fixture.nowMillis() - 1);
    assertThat(inspect(0)).hasSize(6).contains("r2");
    fixture.noExclusiveHolder();
    assertThat(inspect(0)).hasSize(6).contains("r2");
  }

  @Test
  void longQueue_isPaged() {
    fixture.session("h").holder("r0", "h");
    for (int i = 0; i < 501; i++) {
      fixture.waiter("w" + i, "h");
    }
    List<String> first = inspect(0);
    assertThat(first).hasSize(2 + 4 * 501).startsWith("more").contains("w0", "w499");
    List<String> second = inspect(500);
    assertThat(second).hasSize(6).startsWith("end").contains("w500");
  }

  @Test
  void sharedHolders_areListedBeforeWaiters_andPaged() {
    fixture.session("s").session("w");
    for (int i = 0; i < 600; i++) {
      fixture.sharedHolder(
          "r" + i, i % 2 == 0 ? "s" : "gone", 1, 0, fixture.nowMillis() + 1_000L * i);
    }
    fixture.waiter("w0", "w").waiter("w1", "gone").waiter("w2", "w", 1);
    List<String> first = inspect(0);
    assertThat(first).hasSize(2 + 4 * 250).startsWith("more", "2147483647");
    List<String> second = inspect(500);
    assertThat(second).hasSize(2 + 4 * 52).startsWith("end").doesNotContain("w1");
    assertThat(second.indexOf("w0")).isLessThan(second.indexOf("w2"));
    assertThat(inspect(601)).hasSize(2 + 4).contains("w2");
  }

  @Test
  void semaphore_reportsItsPermits() {
    fixture.semaphore();
    assertThat(inspect(0)).containsExactly("end", "0");
    fixture.permits(7).session("s").sharedHolder("r", "s", 3);
    assertThat(inspect(0))
        .startsWith("end", "7")
        .contains(fixture.hashField(fixture.waitersKey(), "r"));
  }
}
