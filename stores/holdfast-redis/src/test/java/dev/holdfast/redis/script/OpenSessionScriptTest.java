package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OpenSessionScriptTest extends ScriptTestBase {

  private String open(String session, String highestSeenSequence) {
    return run(
        Script.OPEN_SESSION,
        ScriptFixture.KEYS.forOpening(),
        session,
        "5",
        highestSeenSequence,
        "30000",
        "42 host client",
        "1");
  }

  @Test
  void freshId_isOpened() {
    long before = fixture.nowMillis();
    String reply = open("s", "0");
    assertThat(reply).matches("opened [0-9]{13}");
    assertThat(Long.parseLong(reply.substring(7))).isBetween(before, fixture.nowMillis() + 1);
    assertThat(fixture.hashField("{hf:0}:s", "s")).matches("[0-9]{13} 0000030000 5");
    long deadline = Long.parseLong(fixture.hashField("{hf:0}:s", "s").substring(0, 13));
    assertThat(deadline).isBetween(before + 30_000, fixture.nowMillis() + 30_001);
    assertThat(fixture.hashField("{hf:0}:i", "s")).isEqualTo("42 host client");
    assertThat(fixture.stringValue("{hf:0}:v")).isEqualTo("1");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:i", "{hf:0}:v");
  }

  @Test
  void idThatExists_isNotOverwritten_evenIfItHasExpired() {
    fixture.expiredSession("expired").session("s");
    Map<String, String> before = fixture.snapshot();
    assertThat(open("expired", "0")).isEqualTo("exists");
    assertThat(open("s", "9")).isEqualTo("exists");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void secondOpen_isRefused() {
    open("s", "0");
    assertThat(callExpectingNoChange(() -> open("s", "0"))).isEqualTo("exists");
  }

  @Test
  void otherKeyLayoutVersion_isRefused() {
    fixture.redis().command("SET", "{hf:0}:v", "2");
    assertThat(callExpectingNoChange(() -> open("s", "0"))).isEqualTo("layout 2");
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1700000000000000, 1700000000000000",
    "1700000000000001, 1700000000000000, 1700000000000001",
    "9007199254740991, 1700000000000000, 9007199254740991",
  })
  void counter_isRaisedToTheHighestSeenSequence(
      String highestSeenSequence, long counter, String expected) {
    fixture.sequenceCounter(counter);
    open("s", highestSeenSequence);
    assertThat(fixture.hashField("{hf:0}:s", "#")).isEqualTo(expected);
  }

  @Test
  void missingCounter_isSetToTheHighestSeenSequence() {
    open("s", "1700000000000000");
    assertThat(fixture.hashField("{hf:0}:s", "#")).isEqualTo("1700000000000000");
  }

  @Test
  void repeatedOpens_removeOnlyExpiredSessions() {
    fixture.sequenceCounter(1).session("live");
    fixture.redis().command("HSET", "{hf:0}:i", "live", "1 host a");
    for (int i = 0; i < 100; i++) {
      fixture.expiredSession("expired-" + i).pendingRevocations("expired-" + i, "r 1 record by");
      fixture.redis().command("HSET", "{hf:0}:i", "expired-" + i, "1 host b");
    }
    for (int i = 0; i < 200; i++) {
      open("s" + i, "0");
      fixture.redis().command("HDEL", "{hf:0}:s", "s" + i);
      fixture.redis().command("HDEL", "{hf:0}:i", "s" + i);
    }
    assertThat(fixture.snapshot().get("{hf:0}:i")).isEqualTo("[live=1 host a]");
    assertThat(fixture.snapshot().get("{hf:0}:s")).matches("\\[#=0{15}1, >=[^,]+, live=[0-9 ]+]");
  }

  @Test
  void oneOpen_removesABoundedNumberOfSessions() {
    for (int i = 0; i < 100; i++) {
      fixture.expiredSession("expired-" + i);
    }
    open("s", "0");
    assertThat((Long) fixture.redis().command("HLEN", "{hf:0}:s")).isEqualTo(82);
  }
}
