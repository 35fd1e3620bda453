package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.RedisErrorException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the script that requests several locks in one call, with the locks {@code a}, {@code n}
 * (the fixture's lock) and {@code z}. Mode {@code all} grants all or none; mode {@code some} grants
 * those before the first unavailable lock.
 */
class RequestLocksScriptTest extends ScriptTestBase {

  private static final long SEQUENCE_MAX = (1L << 53) - 1;
  private static final List<String> LOCKS = List.of("a", ScriptFixture.LOCK, "z");

  private static String lockKey(String lock) {
    return ScriptFixture.KEYS.lock(new ResourceId(ResourceKind.LOCK, lock)).record();
  }

  private String request(String mode) {
    return request("s", "3", mode, "0");
  }

  private String request(String session, String epoch, String mode, String lease) {
    List<String> keys = new ArrayList<>(List.of(ScriptFixture.KEYS.sessions()));
    List<String> arguments = new ArrayList<>(List.of(session, epoch, mode));
    for (String lock : LOCKS) {
      keys.add(lockKey(lock));
      arguments.addAll(List.of("r-" + lock, lease, "thread\tnote"));
    }
    return run(Script.REQUEST_LOCKS, keys.toArray(String[]::new), arguments.toArray(String[]::new));
  }

  private static List<Long> sequences(String reply) {
    String[] fields = reply.split(" ", -1);
    return List.of(fields[fields.length - 1].split(",", -1)).stream().map(Long::parseLong).toList();
  }

  @ParameterizedTest
  @CsvSource({"all", "some"})
  void freeLocks_areAllGranted_withSequencesInOrder(String mode) {
    fixture.session("s");
    long before = fixture.nowMillis();
    String reply = request(mode);
    assertThat(reply).startsWith("all ");
    List<Long> sequences = sequences(reply);
    assertThat(sequences).hasSize(3).isSorted().doesNotHaveDuplicates();
    assertThat(sequences.get(0)).isBetween(before * 1000, (fixture.nowMillis() + 1) * 1000);
    for (int i = 0; i < 3; i++) {
      assertThat(fixture.stringValue(lockKey(LOCKS.get(i))))
          .isEqualTo(
              "- 0000000000000 %d r-%s s thread\tnote".formatted(sequences.get(i), LOCKS.get(i)));
      assertThat(fixture.millisLeft(lockKey(LOCKS.get(i)))).isEqualTo(-1);
    }
    assertThat(fixture.hashField("{hf:0}:s", "#")).isEqualTo(Long.toString(sequences.get(2)));
    assertThat(fixture.snapshot()).hasSize(4);
  }

  @Test
  void repeatedCall_stopsAtItsOwnGrant_andChangesNothing() {
    fixture.session("s");
    request("all");
    Map<String, String> after = fixture.snapshot();
    assertThat(request("all")).isEqualTo("used 1 -");
    assertThat(request("some")).isEqualTo("used 1 -");
    assertThat(fixture.snapshot()).isEqualTo(after);
  }

  @Test
  void leaseTime_appliesToEachLock() {
    fixture.session("s");
    long before = fixture.nowMillis();
    request("s", "3", "all", "1500");
    for (String lock : LOCKS) {
      long deadline = Long.parseLong(fixture.stringValue(lockKey(lock)).substring(2, 15));
      assertThat(deadline).isBetween(before + 1_500, fixture.nowMillis() + 1_501);
    }
  }

  @Test
  void oneLockHeld_modeAllGrantsNone_andModeSomeGrantsThePrecedingLocks() {
    fixture.session("s").session("o").holder("theirs", "o");
    assertThat(callExpectingNoChange(() -> request("all"))).isEqualTo("held 2 -");
    assertThat(request("some")).matches("held 2 [0-9]{16}");
    assertThat(fixture.stringValue(lockKey("a"))).contains("r-a s");
    assertThat(fixture.stringValue(lockKey("z"))).isEqualTo("null");
    assertThat(fixture.currentHolder()).isEqualTo("theirs o");
  }

  @ParameterizedTest
  @CsvSource({"expired", "gone", "lease-expired", "placeholder", "own"})
  void existingLockKeyWithoutAnotherLiveHolder_mustBeRequestedSeparately(String kind) {
    fixture.session("s");
    switch (kind) {
      case "expired" -> fixture.expiredSession("o").holder("theirs", "o");
      case "gone" -> fixture.holder("theirs", "o");
      case "lease-expired" -> fixture.session("o").holder("theirs", "o", fixture.nowMillis() - 1);
      case "placeholder" -> fixture.noExclusiveHolder();
      default -> fixture.holder("r-" + ScriptFixture.LOCK, "s");
    }
    assertThat(callExpectingNoChange(() -> request("all"))).isEqualTo("used 2 -");
    assertThat(request("some")).matches("used 2 [0-9]{16}");
  }

  @Test
  void counterAheadOfTheClock_isIncremented() {
    fixture.session("s").sequenceCounter(4_000_000_000_000_000L);
    assertThat(sequences(request("all")))
        .containsExactly(4_000_000_000_000_001L, 4_000_000_000_000_002L, 4_000_000_000_000_003L);
    assertThat(fixture.hashField("{hf:0}:s", "#")).isEqualTo("4000000000000003");
  }

  @Test
  void highestSequences_areGranted_thenExhausted() {
    fixture.session("s").sequenceCounter(SEQUENCE_MAX - 3);
    assertThat(sequences(request("all")).get(2)).isEqualTo(SEQUENCE_MAX);
    LOCKS.forEach(lock -> fixture.redis().command("DEL", lockKey(lock)));
    for (long counter = SEQUENCE_MAX - 2; counter <= SEQUENCE_MAX; counter++) {
      fixture.sequenceCounter(counter);
      assertThat(callExpectingNoChange(() -> request("some"))).isEqualTo("exhausted");
    }
  }

  @Test
  void expiredOrStaleCaller_changesNothing() {
    fixture.expiredSession("old").session("s");
    Map<String, String> before = fixture.snapshot();
    assertThat(request("old", "3", "all", "0")).isEqualTo("gone");
    assertThat(request("unknown", "3", "all", "0")).isEqualTo("forgotten");
    assertThat(request("s", "2", "all", "0")).isEqualTo("stale");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_grantsNothing_butStillReportsAHeldLock() {
    fixture.session("s").session("o");
    Map<String, String> before = fixture.snapshot();
    fixture.outOfMemory();
    assertThatThrownBy(() -> request("all"))
        .isInstanceOf(RedisErrorException.class)
        .hasMessageContaining("OOM");
    assertThat(fixture.snapshot()).isEqualTo(before);
    fixture.redis().command("CONFIG", "SET", "maxmemory", "0");
    fixture.holder("theirs", "o");
    fixture.outOfMemory();
    assertThat(request("all")).isEqualTo("held 2 -");
  }
}
