package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CloseSessionScriptTest extends ScriptTestBase {

  private String close(String session, String epoch) {
    return close(session, epoch, "");
  }

  private String close(String session, String epoch, String successor) {
    String[] keys = ScriptFixture.KEYS.sessionsAndDescriptions();
    return run(Script.CLOSE_SESSION, keys, session, epoch, successor);
  }

  @Test
  void openSession_isRemoved_andASecondCloseRepliesGone() {
    fixture.sequenceCounter(7).session("s").session("other").holder("r", "s");
    fixture.redis().command("HSET", "{hf:0}:i", "s", "42 host client", "other", "1 host b");
    assertThat(close("s", "3")).isEqualTo("closed");
    assertThat(fixture.hashField("{hf:0}:s", "s")).isEqualTo("null");
    assertThat(fixture.snapshot().get("{hf:0}:i")).isEqualTo("[other=1 host b]");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
    assertThat(callExpectingNoChange(() -> close("s", "3"))).isEqualTo("gone");
  }

  @Test
  void closeFromANewerConnection_succeeds() {
    fixture.session("s");
    assertThat(close("s", "4")).isEqualTo("closed");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired");
    assertThat(callExpectingNoChange(() -> close(session, epoch))).isEqualTo(reply);
  }

  @Test
  void pendingRevocations_areRemovedWithTheSession() {
    fixture.session("s").pendingRevocations("s", "a 1 record by");
    assertThat(close("s", "3")).isEqualTo("closed");
    assertThat(fixture.snapshot().get("{hf:0}:s")).isNull();
  }

  @Test
  void pendingRevocations_moveToTheSuccessor() {
    fixture
        .sequenceCounter(7)
        .session("s")
        .session("t")
        .session("fresh")
        .pendingRevocations("s", "a 1 record by");
    fixture.pendingRevocations("t", "b 1 record by");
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
