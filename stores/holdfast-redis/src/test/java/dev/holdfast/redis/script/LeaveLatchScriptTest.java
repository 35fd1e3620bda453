package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisVersion;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(RedisVersion.class)
class LeaveLatchScriptTest {

  @Parameter RedisVersion version;

  private LatchFixture fixture;

  @BeforeEach
  void open() {
    fixture = new LatchFixture(version);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private String leave(String session, String epoch, String request) {
    return fixture.run(Script.LEAVE_LATCH, session, epoch, request);
  }

  @Test
  void leave_removesOnlyThatWaiter() {
    fixture.openRound(3).waiter("w", "s").waiter("w1", "s");
    assertThat(leave("s", "3", "w")).isEqualTo("left");
    assertThat(fixture.waiterSession("w")).isEqualTo("null");
    assertThat(fixture.waiterSession("w1")).isEqualTo("s");
    assertThat(leave("s", "3", "w")).isEqualTo("absent");
  }

  @Test
  void lastWaiter_leavesNoKey() {
    fixture.openRound(3).waiter("w", "s");
    leave("s", "3", "w");
    assertThat(fixture.snapshot()).doesNotContainKey(LatchFixture.KEYS[3]);
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.openRound(3).waiter("w", "s");
    Map<String, String> before = fixture.snapshot();
    assertThat(leave(session, epoch, "w")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_stillRemovesTheWaiter() {
    fixture.openRound(3).waiter("w", "s").base().outOfMemory();
    assertThat(leave("s", "3", "w")).isEqualTo("left");
  }
}
