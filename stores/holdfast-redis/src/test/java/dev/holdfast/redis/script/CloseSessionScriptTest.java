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
class CloseSessionScriptTest {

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

  private String close(String session, String epoch) {
    return close(session, epoch, "");
  }

  private String close(String session, String epoch, String successor) {
    String[] keys = ScriptFixture.KEYS.forClosing();
    return (String) fixture.run(Script.CLOSE_SESSION, keys, session, epoch, successor);
  }

  @Test
  void openSession_isRemoved_andASecondCloseRepliesGone() {
    fixture.session("s").session("other").holder("r", "s");
    fixture.redis().command("HSET", "{hf:0}:i", "s", "42 host client", "other", "1 host b");
    assertThat(close("s", "3")).isEqualTo("closed");
    assertThat(fixture.field("{hf:0}:s", "s")).isEqualTo("null");
    assertThat(fixture.snapshot().get("{hf:0}:i")).isEqualTo("[other=1 host b]");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
    Map<String, String> before = fixture.snapshot();
    assertThat(close("s", "3")).isEqualTo("gone");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void newerConnection_closesASessionThatItHasNotAttached() {
    fixture.session("s");
    assertThat(close("s", "4")).isEqualTo("closed");
  }

  @ParameterizedTest
  @CsvSource({"missing, 3, gone", "over, 3, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("over");
    Map<String, String> before = fixture.snapshot();
    assertThat(close(session, epoch)).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void pendingRevocations_areRemovedWithTheSession() {
    fixture.session("s").revoked("s", "a 1 record by");
    assertThat(close("s", "3")).isEqualTo("closed");
    assertThat(fixture.snapshot().get("{hf:0}:s")).isNull();
  }

  @Test
  void pendingRevocations_moveToTheSuccessor() {
    fixture.session("s").session("t").session("fresh").revoked("s", "a 1 record by");
    fixture.revoked("t", "b 1 record by");
    assertThat(close("s", "3", "fresh")).isEqualTo("closed");
    assertThat(close("t", "3", "fresh")).isEqualTo("closed");
    assertThat(close("t", "3", "fresh")).isEqualTo("gone");
    assertThat(fixture.revocations("fresh")).matches("[0-9]{13}\na 1 record by\nb 1 record by");
    assertThat(fixture.revocations("s") + fixture.revocations("t")).isEqualTo("nullnull");
  }

  @Test
  void outOfMemory_stillCloses() {
    fixture.session("s").outOfMemory();
    assertThat(close("s", "3")).isEqualTo("closed");
  }
}
