package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisErrorException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the {@code request-lock} Lua script with shared holders: readers and holders of semaphore
 * permits. A request's units are {@code 1} for a reader, {@code all} for a writer, or a number of
 * permits ({@code free} for all available ones).
 */
class RequestSharedScriptTest extends ScriptTestBase {

  private String request(String session, String request, String units) {
    return request(session, "3", request, "0", "wait", units);
  }

  private String request(
      String session, String epoch, String request, String lease, String waitMode, String units) {
    String[] keys = fixture.lockKeys().forRequests();
    return run(
        Script.REQUEST_LOCK, keys, session, epoch, request, "thread\tnote", units, waitMode, lease);
  }

  private static long sequence(String shared) {
    assertThat(shared).matches("shared [0-9]{16} (alone|others) [0-9]+");
    return Long.parseLong(shared.split(" ", -1)[1]);
  }

  @Test
  void freeLock_isShared_andItsKeysHaveNoTtl() {
    fixture.session("s");
    String reply = request("s", "r", "1");
    String sequence = reply.split(" ", -1)[1];
    assertThat(reply).isEqualTo("shared " + sequence + " alone 1");
    assertThat(fixture.stringValue(fixture.recordKey()))
        .isEqualTo("w 0000000000000 0000000000000000   ");
    assertThat(fixture.hashField(fixture.waitersKey(), "r"))
        .isEqualTo("h s " + sequence + " 1 0000000000000 thread\tnote");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("1");
    assertThat(fixture.hashField("{hf:0}:s", "#")).isEqualTo(sequence);
    for (String key : List.of(fixture.recordKey(), fixture.waitersKey(), fixture.holdersKey())) {
      assertThat(fixture.millisLeft(key)).isEqualTo(-1);
    }
    Map<String, String> after = fixture.snapshot();
    assertThat(request("s", "r", "1")).isEqualTo(reply);
    assertThat(fixture.snapshot()).isEqualTo(after);
    assertThat(after).containsOnlyKeys("{hf:0}:s", "{hf:0}:l:n", "{hf:0}:w:n", "{hf:0}:h:n");
  }

  @Test
  void sharedLock_admitsMoreSharedHolders_withIncreasingSequences_butNoExclusiveHolder() {
    fixture.session("s").session("t");
    long first = sequence(request("s", "r1", "1"));
    assertThat(sequence(request("t", "r2", "3"))).isGreaterThan(first);
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r1", 1, "r2", 3));
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("4");
    assertThat(callExpectingNoChange(() -> request("s", "3", "r3", "0", "once", "all")))
        .isEqualTo("refused");
  }

  @Test
  void immediateGrant_withALeaseTime_storesItsDeadlineOnce() {
    fixture.session("s");
    long before = fixture.nowMillis();
    request("s", "3", "r", "15000", "once", "1");
    long deadline = Long.parseLong(fixture.hashField(fixture.waitersKey(), "r").split(" ", 6)[4]);
    assertThat(deadline).isBetween(before + 15_000, fixture.nowMillis() + 15_001);
    Map<String, String> after = fixture.snapshot();
    request("s", "3", "r", "9000", "once", "1");
    assertThat(fixture.snapshot()).isEqualTo(after);
  }

  @Test
  void heldExclusively_isQueuedWithItsUnits() {
    fixture.session("s").session("h").holder("r0", "h");
    assertThat(request("s", "r", "1")).startsWith("queued 1 ");
    assertThat(fixture.hashField(fixture.waitersKey(), "r"))
        .matches("- s [0-9]{13} 1 thread\tnote");
    assertThat(fixture.stringValue(fixture.recordKey())).startsWith("w ");
  }

  @Test
  void writerBehindReaders_notifiesEachClientOncePerPoll() {
    fixture.session("s").session("a").session("b");
    fixture.sharedHolder("r1", "a", 1).sharedHolder("r2", "b", 1).sharedHolder("r3", "a", 1);
    try (RawRedis writer = fixture.subscribe("s");
        RawRedis a = fixture.subscribe("a");
        RawRedis b = fixture.subscribe("b")) {
      assertThat(request("s", "r", "all")).matches("queued 1 (1[0-9]|20)[0-9]{3}");
      assertThat(nextMessage(a)).matches("wait (r1 r3|r3 r1)");
      assertThat(nextMessage(b)).isEqualTo("wait r2");
      assertThat(request("s", "r", "all")).startsWith("queued 1 ");
      assertThat(b.awaitPush(TIMEOUT)).isPresent();
      assertThat(request("b", "r4", "1")).startsWith("queued 2 ");
      assertNoMessage(b);
      assertNoMessage(writer);
    }
    assertThat(request("a", "r1", "1")).isEqualTo("shared 0000000000000007 others 1");
  }

  @Test
  void readerBehindASubscribedWriter_isQueuedOrRefused() {
    fixture.session("s").session("a").session("w").sharedHolder("r1", "a", 1).waiter("r2", "w");
    try (RawRedis writer = fixture.subscribe("w")) {
      assertThat(callExpectingNoChange(() -> request("s", "3", "r", "0", "once", "1")))
          .isEqualTo("refused");
      assertThat(request("s", "r", "1")).startsWith("queued 2 ");
      assertNoMessage(writer);
    }
  }

  @Test
  void unsubscribedWriter_isSkipped_unlessItIsFair() {
    fixture.session("s").session("a").session("unsubscribed").sharedHolder("r1", "a", 1);
    fixture.waiter("r2", "unsubscribed");
    assertThat(request("s", "r3", "1")).startsWith("shared ").endsWith(" others 1");
    assertThat(fixture.queued()).containsExactly("r2");
    fixture.fairWaiter("r4", "unsubscribed");
    assertThat(request("s", "r5", "1")).startsWith("queued 3 ");
  }

  @Test
  void deadReaders_areReplacedByAWriter() {
    fixture.session("s").expiredSession("expired").session("a");
    fixture.sharedHolder("r1", "expired", 1).sharedHolder("r2", "missing", 1);
    fixture.sharedHolder("r3", "a", 1, fixture.nowMillis() - 1, fixture.nowMillis() - 1);
    assertThat(request("s", "r", "all")).startsWith("granted ").endsWith(" alone");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:l:n");
  }

  @Test
  void liveReader_blocksAWriter_untilItExpires() {
    fixture.session("s").session("a", 7_000).session("b");
    fixture.sharedHolder("r1", "missing", 1).sharedHolder("r2", "a", 1, 0, fixture.nowMillis() - 5);
    fixture.sharedHolder("r3", "b", 1, fixture.nowMillis() + 19_000, fixture.nowMillis() + 19_000);
    assertThat(request("s", "r", "all")).matches("queued 1 [2-7][0-9]{3}");
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r2", "r3");
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("2");
    String expiry = fixture.redis().command("ZSCORE", fixture.holdersKey(), "r2").toString();
    assertThat((long) Double.parseDouble(expiry)).isGreaterThan(fixture.nowMillis() + 1_000);
  }

  @Test
  void sharedHolderSessionDeadlineBeyondItsTtl_isCapped() {
    fixture.session("s").session("a", 3_600_000);
    fixture.sharedHolder("r1", "a", 1, 0, fixture.nowMillis() + 3_600_000);
    assertThat(request("s", "r", "all")).matches("queued 1 3000[01]");
    long deadline = Long.parseLong(fixture.hashField("{hf:0}:s", "a").substring(0, 13));
    assertThat(deadline).isBetween(fixture.nowMillis() + 20_000, fixture.nowMillis() + 30_001);
  }

  @Test
  void deadWriter_isReplacedByWaitingReadersAndTheNewReader() {
    fixture.session("s").session("w").holder("r0", "h").waiter("r1", "w", 1).waiter("r2", "w", 1);
    try (RawRedis waiter = fixture.subscribe("w")) {
      assertThat(request("s", "r", "1")).startsWith("shared ").endsWith(" alone 1");
      assertThat(nextMessage(waiter))
          .matches("grants 2 alone r1 [0-9]{16} r2 [0-9]{16} \\{hf:0}:l:n");
      assertNoMessage(waiter);
    }
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r", "r1", "r2");
    assertThat(fixture.queued()).isEmpty();
  }

  @Test
  void ownExpiredLease_isGrantedAgainWithANewSequence() {
    fixture
        .session("s")
        .sharedHolder("r", "s", 1, fixture.nowMillis() - 1, fixture.nowMillis() - 1);
    assertThat(sequence(request("s", "r", "1"))).isGreaterThan(7);
    assertThat(fixture.hashField(fixture.waitersKey(), "#")).isEqualTo("1");
  }

  @Test
  void manyReadersBehindADeadWriter_areGrantedOverSeveralCalls() {
    fixture.session("s").session("w").holder("r0", "h");
    for (int i = 0; i < 150; i++) {
      fixture.fairWaiter("r" + i, "w", 1);
    }
    assertThat(request("w", "r149", "1")).isEqualTo("more");
    assertThat(fixture.sharedHolders()).hasSize(100);
    assertThat(request("w", "r149", "1")).startsWith("shared ").endsWith(" alone 1");
    assertThat(fixture.sharedHolders()).hasSize(150);
  }

  @Test
  void manyDeadReaders_areRemovedOverSeveralCalls() {
    fixture.session("s");
    List<String> addExpiries = new ArrayList<>(List.of("ZADD", fixture.holdersKey()));
    List<String> addEntries = new ArrayList<>(List.of("HSET", fixture.waitersKey(), "#", "1500"));
    for (int i = 0; i < 1_500; i++) {
      addExpiries.addAll(List.of("1", "dead-" + i));
      addEntries.addAll(List.of("dead-" + i, "h gone-" + i + " 1 1 0000000000000 "));
    }
    fixture.redis().command(addExpiries.toArray(String[]::new));
    fixture.redis().command(addEntries.toArray(String[]::new));
    fixture.noExclusiveHolder();
    assertThat(request("s", "r", "all")).isEqualTo("more");
    assertThat(fixture.sharedHolders()).hasSize(500);
    assertThat(request("s", "r", "all")).startsWith("granted ");
  }

  @Test
  void wrongUnitCount_isCorrectedWhenItBlocksARequest() {
    fixture.session("s").noExclusiveHolder();
    fixture.redis().command("HSET", fixture.waitersKey(), "#", "5");
    assertThat(request("s", "r", "all")).startsWith("granted ");
    assertThat(fixture.snapshot()).containsOnlyKeys("{hf:0}:s", "{hf:0}:l:n");
  }

  @Test
  void permits_areGrantedWhileAvailable() {
    fixture.semaphore().permits(3).session("s").session("t");
    assertThat(request("s", "r1", "2")).startsWith("shared ").endsWith(" alone 2");
    try (RawRedis waiter = fixture.subscribe("t")) {
      assertThat(request("t", "r2", "2")).startsWith("queued 1 ");
      assertThat(request("t", "3", "r3", "0", "once", "1")).isEqualTo("refused");
      assertNoMessage(waiter);
    }
    assertThat(fixture.stringValue(fixture.recordKey())).isEqualTo("3 1000000000000:change-0");
    assertThat(fixture.millisLeft(fixture.recordKey())).isEqualTo(-1);
    assertThat(fixture.snapshot())
        .containsOnlyKeys("{hf:0}:s", "{hf:0}:m:n", "{hf:0}:mq:n", "{hf:0}:mw:n", "{hf:0}:mh:n");
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void keysWithATtl_loseItWhenAHolderJoins(boolean semaphore) {
    (semaphore ? fixture.semaphore().permits(3) : fixture)
        .session("s")
        .sharedHolder("r0", "dead", 1);
    fixture.redis().command("PEXPIRE", fixture.waitersKey(), ScriptFixture.DAY_MILLIS);
    fixture.redis().command("PEXPIRE", fixture.holdersKey(), ScriptFixture.DAY_MILLIS);

    assertThat(request("s", "r", "1")).startsWith("shared");

    assertThat(fixture.lockKeys().forRequests()).allMatch(key -> fixture.millisLeft(key) < 0);
  }

  @Test
  void permits_drainAcquiresAllAvailable_orIsRefused() {
    fixture.semaphore().permits(3).session("s").sharedHolder("r0", "dead", 1);
    assertThat(request("s", "3", "r", "0", "once", "free")).endsWith(" alone 3");
    assertThat(request("s", "3", "r", "0", "once", "free")).endsWith(" alone 3");
    assertThat(request("s", "3", "r1", "0", "once", "free")).isEqualTo("refused");
    assertThat(fixture.sharedHolders()).isEqualTo(Map.of("r", 3));
  }

  @ParameterizedTest
  @CsvSource({"r, 4, too-large 3", "r, 2147483647, too-large 3", "w, 4, too-large 3"})
  void permits_requestAboveTheTotal_isNotQueued(String request, String units, String reply) {
    fixture.semaphore().permits(3).session("s").session("h").sharedHolder("r0", "h", 1);
    fixture.waiter("w", "s", 4);
    assertThat(request("s", request, units)).isEqualTo(reply);
    assertThat(fixture.queued()).isEmpty();
    assertThat(fixture.snapshot())
        .containsOnlyKeys("{hf:0}:s", "{hf:0}:m:n", "{hf:0}:mw:n", "{hf:0}:mh:n");
  }

  @Test
  void permitsNotSet_isReported_andChangesNothing() {
    fixture.semaphore().session("s");
    Map<String, String> before = fixture.snapshot();
    for (String units : List.of("1", "free")) {
      assertThat(request("s", "r", units)).isEqualTo("not-set");
      assertThat(fixture.snapshot()).isEqualTo(before);
    }
  }

  @Test
  void deletedPermits_stayWithTheirHolders() {
    fixture.semaphore().session("s").sharedHolder("r", "s", 2);
    assertThat(request("s", "r", "2")).isEqualTo("shared 0000000000000007 alone 2");
    assertThat(request("s", "r1", "1")).isEqualTo("not-set");
  }

  @Test
  void oversizedWaiter_isDroppedAndNotified_andTheNextIsGranted() {
    fixture.semaphore().permits(2).session("s").session("w").session("v");
    fixture.waiter("r1", "w", 3).waiter("r2", "v", 1);
    try (RawRedis w = fixture.subscribe("w");
        RawRedis v = fixture.subscribe("v")) {
      assertThat(request("s", "r", "1")).startsWith("shared ");
      assertThat(nextMessage(w)).isEqualTo("refused r1");
      assertThat(nextMessage(v)).matches("grants 1 alone r2 [0-9]{16} \\{hf:0}:m:n");
    }
    assertThat(fixture.sharedHolders()).containsOnlyKeys("r", "r2");
  }

  @ForEachRejectedCaller
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired").sharedHolder("r", "s", 1);
    Map<String, String> before = fixture.snapshot();
    for (String request : List.of("r", "r1")) {
      assertThat(request(session, epoch, request, "0", "wait", "1")).isEqualTo(reply);
    }
    assertThat(fixture.snapshot()).isEqualTo(before);
  }

  @Test
  void outOfMemory_refusesNewRequests_butAllowsPolls() {
    fixture
        .session("s")
        .session("w")
        .sharedHolder("r1", "s", 1)
        .fairWaiter("r2", "w")
        .outOfMemory();
    Map<String, String> before = fixture.snapshot();
    for (String units : List.of("1", "all")) {
      assertThatThrownBy(() -> request("s", "r", units))
          .isInstanceOf(RedisErrorException.class)
          .hasMessageContaining("OOM");
    }
    assertThat(request("s", "r1", "1")).startsWith("shared ");
    assertThat(request("w", "r2", "all")).startsWith("queued 1 ");
    assertThat(fixture.snapshot()).isEqualTo(before);
  }
}
