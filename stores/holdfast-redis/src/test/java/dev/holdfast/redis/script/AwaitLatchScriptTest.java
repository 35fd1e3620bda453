package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
class AwaitLatchScriptTest {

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

  private String await(String session, String request) {
    return fixture.run(Script.AWAIT_LATCH, session, "3", request);
  }

  @Test
  void openRound_returnsItsState_andRegistersTheWaiter() {
    fixture.openRound(3, "c1");
    assertThat(await("s", "w")).isEqualTo("applied 7 5 2");
    assertThat(fixture.waiterSession("w")).isEqualTo("s");
    assertThat(fixture.waitersMillisLeft()).isEqualTo(-1);
    Map<String, String> after = fixture.snapshot();
    assertThat(await("s", "w")).isEqualTo("applied 7 5 2");
    assertThat(fixture.snapshot()).isEqualTo(after);
  }

  @Test
  void poll_removesTheTtlOfAnOlderClient() {
    fixture.openRound(3).waiter("w", "s");
    fixture.base().redis().command("PEXPIRE", LatchFixture.KEYS[3], "1000000");
    await("s", "w");
    assertThat(fixture.waitersMillisLeft()).isEqualTo(-1);
  }

  @Test
  void newSession_takesOverTheRequest_andDeadWaitersAreRemoved() {
    fixture.openRound(3).waiter("w", "over").waiter("w1", "other").waiter("w2", "absent");
    assertThat(await("s", "w")).isEqualTo("applied 7 5 3");
    assertThat(fixture.waiterSession("w")).isEqualTo("s");
    assertThat(fixture.waiterSession("w1")).isEqualTo("other");
    assertThat(fixture.waiterSession("w2")).isEqualTo("null");
  }

  @Test
  void missingOrEndedRound_registersNoWaiter() {
    assertThat(await("s", "w")).isEqualTo("applied 0 0 0");
    assertThat(fixture.waiterSession("w")).isEqualTo("null");
    fixture.endedRound();
    assertThat(await("s", "w")).isEqualTo("applied 7 5 0");
    assertThat(fixture.waiterSession("w")).isEqualTo("null");
  }

  @ParameterizedTest
  @CsvSource({"absent, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.openRound(3).waiter("w1", "over");
    Map<String, String> before = fixture.snapshot();
    assertThat(fixture.run(Script.AWAIT_LATCH, session, epoch, "w")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_registeredWaiterCanPoll_andChangeItsSession() {
    fixture.openRound(3).waiter("w", "s").base().outOfMemory();
    assertThat(await("s", "w")).isEqualTo("applied 7 5 3");
    assertThat(await("other", "w")).isEqualTo("applied 7 5 3");
    assertThat(fixture.waiterSession("w")).isEqualTo("other");
  }

  @Test
  void outOfMemory_newWaitersAreRefused() {
    fixture.openRound(3).base().outOfMemory();
    assertThatThrownBy(() -> await("s", "w")).hasMessageContaining("OOM");
    assertThat(fixture.waiterSession("w")).isEqualTo("null");
  }
}
