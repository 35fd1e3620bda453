package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchExtensionsScriptTest extends ScriptTestBase {

  /** Extends requests of the fixture's lock; an operation is a request and its milliseconds. */
  private List<String> batch(String session, String epoch, String... operations) {
    List<String> lockKeys = List.of(fixture.lockKeys().forHolders());
    List<String> keys = new ArrayList<>(lockKeys.subList(0, 1));
    List<String> arguments = new ArrayList<>(List.of(session, epoch));
    for (String operation : operations) {
      keys.addAll(lockKeys.subList(1, lockKeys.size()));
      arguments.addAll(List.of(operation.split(" ", -1)));
    }
    Object letters =
        fixture.run(
            Script.BATCH_EXTENSIONS, keys.toArray(String[]::new), arguments.toArray(String[]::new));
    return LockCallBatch.replies((String) letters, "stored");
  }

  private long sharerBound(String request) {
    return Long.parseLong(fixture.hashField(fixture.waitersKey(), request).split(" ", 6)[4]);
  }

  @Test
  void eachOperation_hasItsOwnTimeAndReply_evenWithoutMemory() {
    long now = fixture.nowMillis();
    fixture
        .session("s")
        .sharedHolder("a", "s", 1, now + 20_000, now + 20_000)
        .sharedHolder("b", "s", 1, now + 20_000, now + 20_000)
        .outOfMemory();
    assertThat(batch("s", "3", "a 600000", "unknown 600000", "b 1200000"))
        .containsExactly("stored", "not-holding", "stored");
    assertThat(sharerBound("a")).isBetween(now + 600_000, now + 900_000);
    assertThat(sharerBound("b")).isGreaterThanOrEqualTo(now + 1_200_000);
  }

  @Test
  void error_affectsOnlyItsOperation() {
    fixture.session("s").holder("r", "s", fixture.nowMillis() + 20_000);
    assertThat(batch("s", "3", "r soon", "r 600000")).containsExactly("", "stored");
  }

  @Test
  void expiredLease_isNotRevived() {
    fixture.session("s").holder("r", "s", fixture.nowMillis() - 1);
    assertThat(callExpectingNoChange(() -> batch("s", "3", "r 600000").getFirst()))
        .isEqualTo("not-holding");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch) {
    fixture.session("s").expiredSession("expired").holder("r", "s", fixture.nowMillis() + 20_000);
    assertThat(callExpectingNoChange(() -> batch(session, epoch, "r 600000").toString()))
        .isEqualTo("[]");
  }
}
