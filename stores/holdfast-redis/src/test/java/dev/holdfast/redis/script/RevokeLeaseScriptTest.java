package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevokeLeaseScriptTest extends ScriptTestBase {

  private String revoke(String session, String revocation) {
    String[] keys = ScriptFixture.KEYS.forSession();
    return run(Script.REVOKE_LEASE, keys, session, revocation);
  }

  @Test
  void liveSession_recordsTheRevocationOnce_andIsNotifiedEachTime() {
    fixture.session("s").holder("r", "s");
    String record = fixture.stringValue(fixture.recordKey());
    try (RawRedis subscriber = fixture.subscribe("s")) {
      long before = fixture.nowMillis();
      assertThat(revoke("s", "r 7168 record by")).isEqualTo("noted");
      String revocations = fixture.revocations("s");
      assertThat(revocations).matches("[0-9]{13}\nr 7168 record by");
      assertThat(Long.parseLong(revocations.substring(0, 13)))
          .isBetween(before + 86_400_000, fixture.nowMillis() + 86_400_001);
      assertThat(revoke("s", "r 7168 record by")).isEqualTo("pending");
      assertThat(fixture.revocations("s")).isEqualTo(revocations);
      for (int i = 0; i < 2; i++) {
        assertThat(subscriber.awaitPush(TIMEOUT).orElseThrow().toString())
            .contains("revoke r 7168 record by");
      }
    }
    assertThat(fixture.stringValue(fixture.recordKey())).isEqualTo(record);
  }

  @Test
  void revocationOfTheSameRequest_isReplaced_andOthersAreKept() {
    fixture.session("s").pendingRevocations("s", "a 1 record by", "r 1 record by", "b 1 record by");
    assertThat(revoke("s", "r * record by")).isEqualTo("noted");
    assertThat(fixture.revocations("s").substring(13))
        .isEqualTo("\na 1 record by\nb 1 record by\nr * record by");
  }

  @Test
  void requestIdThatIsAPrefixOrSuffixOfAnother_isDistinct() {
    fixture.session("s").pendingRevocations("s", "ar 1 record by", "ra 1 record by");
    assertThat(revoke("s", "r * record by")).isEqualTo("noted");
    assertThat(fixture.revocations("s").substring(13))
        .isEqualTo("\nar 1 record by\nra 1 record by\nr * record by");
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "expired"})
  void endedSession_repliesGone_andChangesNothing(String session) {
    fixture.session("s").expiredSession("expired");
    assertThat(callExpectingNoChange(() -> revoke(session, "r 7 record by"))).isEqualTo("gone");
  }

  @Test
  void revocationBeyondTheSizeLimit_isRefused() {
    fixture.session("s").pendingRevocations("s", "a 1 record " + "x".repeat(50_000));
    assertThat(callExpectingNoChange(() -> revoke("s", "r 7 record by"))).isEqualTo("full");
  }

  @Test
  void outOfMemory_stillRecordsTheRevocation() {
    fixture.session("s").outOfMemory();
    assertThat(revoke("s", "r 7 record by")).isEqualTo("noted");
    assertThat(fixture.revocations("s")).endsWith("\nr 7 record by");
  }
}
