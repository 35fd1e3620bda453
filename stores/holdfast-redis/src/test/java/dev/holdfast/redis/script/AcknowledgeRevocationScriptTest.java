package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcknowledgeRevocationScriptTest extends ScriptTestBase {

  private String acknowledge(String session, String epoch, String request) {
    String[] keys = ScriptFixture.KEYS.forSession();
    return run(Script.ACKNOWLEDGE_REVOCATION, keys, session, epoch, request);
  }

  @ParameterizedTest
  @CsvSource({"a, b c", "b, a c", "c, a b"})
  void acknowledge_removesOnlyThatRevocation_andIsIdempotent(
      String acknowledged, String remainingRequests) {
    fixture.session("s").pendingRevocations("s", "a 1 record by", "b 1 record by", "c 1 record by");
    assertThat(acknowledge("s", "3", acknowledged)).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s").substring(13))
        .isEqualTo("\n" + remainingRequests.replace(" ", " 1 record by\n") + " 1 record by");
    assertThat(callExpectingNoChange(() -> acknowledge("s", "3", acknowledged)))
        .isEqualTo("acknowledged");
  }

  @Test
  void acknowledgingTheLastRevocation_removesTheRevocationList() {
    fixture.session("s").pendingRevocations("s", "a 1 record by");
    assertThat(acknowledge("s", "3", "a")).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s")).isEqualTo("null");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").pendingRevocations("s", "a 1 record by");
    assertThat(callExpectingNoChange(() -> acknowledge(session, epoch, "a"))).isEqualTo(reply);
  }

  @Test
  void outOfMemory_stillAcknowledges() {
    fixture.session("s").pendingRevocations("s", "a 1 record by", "b 1 record by").outOfMemory();
    assertThat(acknowledge("s", "3", "a")).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s")).endsWith("\nb 1 record by");
  }
}
