package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReadActivityScriptTest extends ScriptTestBase {
  @Test
  void read_returnsTheLatestReportsOfLiveSessions_upToTheLimit() {
    String[] keys = ScriptFixture.KEYS.forActivity();
    for (String report : List.of("a1", "b1", "a2", "c1")) {
      String session = report.substring(0, 1);
      fixture.session(session);
      run(Script.PUBLISH_ACTIVITY, keys, session, "3", report);
    }
    fixture.expiredSession("c");

    assertThat(fixture.run(Script.READ_ACTIVITY, keys, "9")).isEqualTo(List.of("a2", "b1"));
    assertThat(fixture.run(Script.READ_ACTIVITY, keys, "1")).isEqualTo(List.of("a2"));
  }
}
