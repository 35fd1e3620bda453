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
  void acknowledge_removesOnlyThatRevocation_andIsIdempotent(String acknowledged, String others) {
    fixture.session("s").revoked("s", "a 1 record by", "b 1 record by", "c 1 record by");
    assertThat(acknowledge("s", "3", acknowledged)).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s").substring(13))
        .isEqualTo("\n" + others.replace(" ", " 1 record by\n") + " 1 record by");
    assertThat(withoutChange(() -> acknowledge("s", "3", acknowledged))).isEqualTo("acknowledged");
  }

  @Test
  void lastRevocation_removesTheField() {
    fixture.session("s").revoked("s", "a 1 record by");
    assertThat(acknowledge("s", "3", "a")).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s")).isEqualTo("null");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").revoked("s", "a 1 record by");
    assertThat(withoutChange(() -> acknowledge(session, epoch, "a"))).isEqualTo(reply);
  }

  @Test
  void outOfMemory_stillAcknowledges() {
    fixture.session("s").revoked("s", "a 1 record by", "b 1 record by").outOfMemory();
    assertThat(acknowledge("s", "3", "a")).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s")).endsWith("\nb 1 record by");
  }
}
