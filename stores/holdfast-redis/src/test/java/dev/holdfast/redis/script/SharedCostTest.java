package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The number of Redis commands that a script runs per lock operation does not grow with the number
 * of shared holders (readers) or waiters.
 */
@Tag("slow")
class SharedCostTest extends ScriptTestBase {

  private void resetWithReaders(int count) {
    fixture.redis().command("FLUSHALL");
    for (int i = 0; i < count; i++) {
      fixture.session("s" + i).sharedHolder("r" + i, "s" + i, 1);
    }
  }

  /** Runs a script and counts the Redis commands that it calls, by name. */
  private Map<String, Long> countCommands(Script script, String... arguments) {
    fixture.redis().resetStats();
    fixture.run(script, fixture.lockKeys().forRequests(), arguments);
    Map<String, Long> calls = new TreeMap<>(fixture.redis().commandStats());
    calls.keySet().removeIf(name -> name.matches("config.*|info|eval"));
    return calls;
  }

  private Map<String, Long> release(int reader) {
    return release("s" + reader, "r" + reader);
  }

  private Map<String, Long> release(String session, String request) {
    return countCommands(Script.RELEASE_LOCK, session, "3", request);
  }

  private Map<String, Long> request(String session, String request, String units) {
    return countCommands(Script.REQUEST_LOCK, session, "3", request, "", units);
  }

  private static long sum(Map<String, Long> calls) {
    return calls.values().stream().mapToLong(Long::longValue).sum();
  }

  /** The expected counts come from the table in {@code docs/protocol/redis.md}. */
  @Test
  void sharedOperations_matchTheDocumentedCommandCounts() {
    fixture.session("s");
    assertThat(sum(request("s", "r1", "1"))).isEqualTo(7);
    assertThat(sum(request("s", "r2", "1"))).isEqualTo(10);
    assertThat(sum(release("s", "r1"))).isEqualTo(7);
    assertThat(sum(release("s", "r2"))).isEqualTo(6);
    request("s", "r3", "all");
    assertThat(sum(countCommands(Script.RELEASE_SOME_UNITS, "s", "3", "r3", "1"))).isEqualTo(12);
    fixture.semaphore();
    assertThat(sum(countCommands(Script.CHANGE_PERMITS, "s", "3", "c1", "set", "5", "0")))
        .isEqualTo(8);
    assertThat(sum(countCommands(Script.CHANGE_PERMITS, "s", "3", "c2", "add", "-1", "0")))
        .isEqualTo(9);
    assertThat(sum(request("s", "p", "2"))).isEqualTo(7);
    assertThat(sum(release("s", "p"))).isEqualTo(6);
  }

  /**
   * The expected counts for an exclusive handoff come from the table in {@code
   * docs/protocol/redis.md}.
   */
  @Test
  void handoff_matchesTheDocumentedCommandCounts() {
    fixture.session("s").session("w");
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(sum(request("s", "r1", "all"))).isEqualTo(4);
      assertThat(sum(request("w", "r2", "all"))).isEqualTo(11);
      assertThat(sum(release("s", "r1"))).isEqualTo(13);
      assertThat(waiter.awaitPush(TIMEOUT)).isPresent();
      assertThat(sum(release("w", "r2"))).isEqualTo(4);
    }
  }

  @Test
  void readerRelease_costIsIndependentOfReaderCount() {
    resetWithReaders(2);
    Map<String, Long> withFewReaders = release(1);
    resetWithReaders(500);
    assertThat(release(250)).isEqualTo(withFewReaders);
    resetWithReaders(1);
    assertThat(sum(release(0))).isLessThanOrEqualTo(sum(withFewReaders));
  }

  @Test
  void readerRelease_whileAWriterWaits_costIsIndependentOfReaderCount() {
    resetWithReaders(2);
    fixture.session("w").fairWaiter("w", "w");
    Map<String, Long> withFewReaders = release(1);
    resetWithReaders(500);
    fixture.session("w").fairWaiter("w", "w");
    assertThat(release(250)).isEqualTo(withFewReaders);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "all"})
  void queueing_costsTheSame_forTheSecondAndTheThousandthWaiter(String units) {
    resetWithReaders(1);
    fixture.session("w").fairWaiter("w0", "w");
    Map<String, Long> second = request("w", "w1", units);
    resetWithReaders(500);
    fixture.session("w");
    for (int i = 0; i < 999; i++) {
      fixture.fairWaiter("w" + i, "w");
    }
    assertThat(request("w", "w999", units)).isEqualTo(second);
  }

  @Test
  void readerAcquire_costIsIndependentOfReaderCount() {
    resetWithReaders(1);
    Map<String, Long> withFewReaders = request("s0", "x", "1");
    resetWithReaders(500);
    assertThat(request("s0", "x", "1")).isEqualTo(withFewReaders);
  }

  @Test
  void handoffToAWriter_costsAboutTheSame_fromAReaderOrAWriter() {
    fixture.session("s0").session("w").holder("r0", "s0").fairWaiter("w", "w");
    long writerToWriter = sum(release(0));
    resetWithReaders(1);
    fixture.session("w").fairWaiter("w", "w");
    assertThat(sum(release(0))).isBetween(writerToWriter, writerToWriter + 5);
  }
}
