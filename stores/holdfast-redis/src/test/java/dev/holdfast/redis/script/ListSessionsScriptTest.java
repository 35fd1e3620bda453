package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptFixture.KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ListSessionsScriptTest extends ScriptTestBase {

  @Test
  void listsLiveClients_butNoExpiredOnesOrMinimumHolds() {
    fixture.session("live", 20_000).session("expired", -1).session("hold:7", 20_000);
    for (String id : List.of("live", "expired", "hold:7", "closed")) {
      fixture.redis().command("HSET", KEYS.descriptions(), id, "1 host two words");
    }

    assertThat(fixture.run(Script.LIST_SESSIONS, KEYS.sessionsAndDescriptions()))
        .isEqualTo(List.of("live 1 host two words"));
  }
}
