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
class AcknowledgeRevocationScriptTest {

  @Parameter RedisVersion version;

  private ScriptFixture fixture;

  @BeforeEach
  void open() {
    fixture = ScriptFixture.on(version.assumeAvailable());
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private String acknowledge(String session, String epoch, String request) {
    String[] keys = ScriptFixture.KEYS.forSession();
    return (String) fixture.run(Script.ACKNOWLEDGE_REVOCATION, keys, session, epoch, request);
  }

  @ParameterizedTest
  @CsvSource({"a, b c", "b, a c", "c, a b"})
  void acknowledge_removesOnlyThatRevocation_andIsIdempotent(String acknowledged, String others) {
    fixture.session("s").revoked("s", "a 1 record by", "b 1 record by", "c 1 record by");
    assertThat(acknowledge("s", "3", acknowledged)).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s").substring(13))
        .isEqualTo("\n" + others.replace(" ", " 1 record by\n") + " 1 record by");
    Map<String, String> before = fixture.snapshot();
    assertThat(acknowledge("s", "3", acknowledged)).isEqualTo("acknowledged");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void lastRevocation_removesTheField() {
    fixture.session("s").revoked("s", "a 1 record by");
    assertThat(acknowledge("s", "3", "a")).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s")).isEqualTo("null");
  }

  @ParameterizedTest
  @CsvSource({"missing, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("over").revoked("s", "a 1 record by");
    Map<String, String> before = fixture.snapshot();
    assertThat(acknowledge(session, epoch, "a")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_stillAcknowledges() {
    fixture.session("s").revoked("s", "a 1 record by", "b 1 record by").outOfMemory();
    assertThat(acknowledge("s", "3", "a")).isEqualTo("acknowledged");
    assertThat(fixture.revocations("s")).endsWith("\nb 1 record by");
  }
}
