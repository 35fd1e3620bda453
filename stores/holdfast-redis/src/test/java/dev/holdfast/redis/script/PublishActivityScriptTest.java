package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PublishActivityScriptTest extends ScriptTestBase {
  private String publish(String session, String epoch, String report) {
    return run(Script.PUBLISH_ACTIVITY, ScriptFixture.KEYS.forActivity(), session, epoch, report);
  }

  @Test
  void removingTheLastLiveReport_deletesTheKey_evenOutOfMemory() {
    String key = ScriptFixture.KEYS.forActivity()[1];
    fixture.session("s").session("dead");
    publish("dead", "3", "old");
    publish("s", "3", "new");
    assertThat(fixture.snapshot()).containsKey(key);
    fixture.expiredSession("dead").outOfMemory();

    assertThat(publish("s", "3", "")).isEqualTo("published");
    assertThat(fixture.snapshot()).doesNotContainKey(key);
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired");

    assertThat(callExpectingNoChange(() -> publish(session, epoch, "report"))).isEqualTo(reply);
  }
}
