package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Request;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchChecksScriptTest extends ScriptTestBase {

  /** Asks for requests of the fixture's lock, and returns a letter for each. */
  private String batch(String session, String epoch, String... requests) {
    List<String> lockKeys = List.of(fixture.lockKeys().forRequests());
    List<String> keys = new ArrayList<>(lockKeys.subList(0, 1));
    List<String> arguments = new ArrayList<>(List.of(session, epoch));
    for (String request : requests) {
      keys.addAll(lockKeys.subList(1, lockKeys.size()));
      arguments.addAll(List.of(request, Integer.toString(Request.ALL)));
    }
    return callExpectingNoChange(() ->
        (String)
            fixture.run(
                Script.BATCH_CHECKS,
                keys.toArray(String[]::new),
                arguments.toArray(String[]::new)));
  }

  @Test
  void onlyTheHolder_isConfirmed_evenWithoutMemory() {
    fixture.session("s").holder("r", "s", fixture.nowMillis() + 20_000).outOfMemory();
    assertThat(batch("s", "3", "other", "r")).isEqualTo("ns");
  }

  @Test
  void expiredHolder_isNotConfirmed() {
    fixture.session("s").holder("r", "s", fixture.nowMillis() - 1);
    assertThat(batch("s", "3", "r")).isEqualTo("n");
  }

  @Test
  void onlyLiveSharers_areConfirmed() {
    long now = fixture.nowMillis();
    fixture
        .session("s")
        .sharedHolder("a", "s", 1, now + 20_000, now + 20_000)
        .sharedHolder("b", "s", 1, now - 1, now - 1);
    assertThat(batch("s", "3", "a", "b", "unknown")).isEqualTo("snn");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_getsNoAnswer(String session, String epoch) {
    fixture.session("s").expiredSession("expired").holder("r", "s", fixture.nowMillis() + 20_000);
    assertThat(batch(session, epoch, "r")).isEmpty();
  }
}
