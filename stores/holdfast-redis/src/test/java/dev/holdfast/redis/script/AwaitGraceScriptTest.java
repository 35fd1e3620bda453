package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptFixture.KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AwaitGraceScriptTest extends ScriptTestBase {

  private String await(String... ended) {
    String[] arguments = Stream.concat(Stream.of(""), Stream.of(ended)).toArray(String[]::new);
    return run(Script.AWAIT_GRACE, KEYS.withRoster(KEYS.sessionsAndDescriptions()), arguments);
  }

  private void awaiting(String session, String description) {
    fixture.redis().command("HSET", "{hf:0}:g", "#", "run replication", session, description);
  }

  private static long millisOf(String reply) {
    return Long.parseLong(reply.split("[ \n]", -1)[1]);
  }

  @Test
  void awaitedClient_isNamed_untilItsSessionIsReported() {
    fixture.session("a").mark(0).pause(-1, 30_000);
    awaiting("a", "1 host billing");
    String reply = callExpectingNoChange(() -> await("other"));
    assertThat(reply).matches("paused \\d+\n1 host billing");
    assertThat(millisOf(reply)).isBetween(20_000L, 30_000L);
    fixture.outOfMemory();
    assertThat(await("a")).isEqualTo("over");
    assertThat(fixture.snapshot().get("{hf:0}:s")).isEqualTo("[#=0000000000000100]");
  }

  @Test
  void emptyRoster_stillWaitsForTheMinimum() {
    fixture.pause(3_000, 33_000);
    assertThat(millisOf(await())).isBetween(1L, 3_000L);
  }

  @Test
  void forgottenClients_areAwaitedUntilTheLimit() {
    awaiting("*", "");
    fixture.pause(-1, 30_000);
    assertThat(await()).matches("paused \\d+\n");
    fixture.pause(-30_000, -1);
    assertThat(await()).isEqualTo("over");
  }

  @Test
  void clockThatWasSetBack_doesNotProlongThePause() {
    awaiting("*", "");
    fixture.pause(3_600_000, 3_630_000).outOfMemory();
    assertThat(millisOf(await())).isBetween(30_000L, 33_001L);
  }
}
