package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptFixture.KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RawRedis;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How {@code open-session} begins a grace period, and what the other scripts do during one. */
class GracePeriodScriptsTest extends ScriptTestBase {

  private static final long LONG_AGO = 3_600_000;

  private int opened;

  private String open(String[] keys, long seen, long uptimeMillis, String... further) {
    String start = "" + (fixture.nowMillis() - uptimeMillis - 1_000);
    List<String> arguments =
        new ArrayList<>(
            List.of("new" + opened++, "1", "" + seen, "30000", "1 host new", "1", start));
    arguments.addAll(List.of(further));
    return run(Script.OPEN_SESSION, keys, arguments.toArray(String[]::new)).split(" ", -1)[0];
  }

  private String openAsWitness(long seen, String predecessor) {
    return open(KEYS.forOpening(), seen, 0, predecessor);
  }

  private String openOn(String history, boolean promoted, long uptimeMillis) {
    String[] keys = KEYS.withRoster(KEYS.forOpening());
    return open(keys, 0, uptimeMillis, "", "30000", history, "" + promoted);
  }

  private void client(String session, long remainingMillis) {
    fixture.session(session, remainingMillis);
    fixture.redis().command("HSET", KEYS.descriptions(), session, "1 host " + session);
  }

  private void history(String history) {
    fixture.redis().command("HSET", "{hf:0}:g", "#", history);
  }

  private List<String> roster() {
    return ((List<?>) fixture.redis().command("HKEYS", "{hf:0}:g"))
        .stream().map(String::valueOf).filter(field -> !field.equals("#")).toList();
  }

  private String request(String request, String units) {
    String[] keys = fixture.lockKeys().forRequests();
    return run(Script.REQUEST_LOCK, keys, "s", "3", request, "t\tn", units);
  }

  @Test
  void witness_pausesOnlyIfDataWasLost_andNothingWasGranted() {
    fixture.redis().command("SET", KEYS.layout(), "1");
    fixture.sequenceCounter(7).session("live");
    assertThat(openAsWitness(7, "live")).isEqualTo("opened");
    fixture.sequenceCounter(fixture.nowMillis() * 1_000);
    assertThat(openAsWitness(7, "lost")).isEqualTo("opened");
    fixture.sequenceCounter(7).outOfMemory();
    assertThat(openAsWitness(8, "live")).isEqualTo("untouched");
    assertThat(fixture.hashField(KEYS.sessions(), "@")).matches("9{13} (\\d{13}) \\1");
  }

  @Test
  void mark_followsTheCounter_untilALockIsGranted() {
    openAsWitness(0, "");
    long ahead = (fixture.nowMillis() + LONG_AGO) * 1_000;
    assertThat(openAsWitness(ahead, "")).isEqualTo("untouched");
    run(Script.RAISE_SEQUENCE, KEYS.forSession(), "" + (ahead + 5));
    String[] latch = {KEYS.sessions(), "{hf:0}:d:n", "{hf:0}:dc:n", "{hf:0}:dw:n"};
    assertThat(run(Script.SET_LATCH, latch, "new0", "1", "r", "0", "1")).startsWith("applied");
    assertThat(openAsWitness(0, "")).isEqualTo("untouched");
    fixture.sequenceCounter(ahead + 7);
    assertThat(openAsWitness(0, "")).isEqualTo("paused");
    assertThat(fixture.hashField(KEYS.sessions(), "^")).isEqualTo("null");
  }

  @Test
  void promotion_awaitsTheSessionsThatWereLiveWhenReplicationStalled() {
    history("a 1");
    client("newest", -60_000);
    client("older", -80_000);
    client("dead", -95_000);
    client("hold:7", 600_000);
    fixture.sequenceCounter((fixture.nowMillis() - 90_000) * 1_000).outOfMemory();
    assertThat(openOn("b 2", true, LONG_AGO)).isEqualTo("marked");
    assertThat(roster()).containsExactlyInAnyOrder("newest", "older");
    assertThat(Long.parseLong(fixture.hashField(KEYS.sessions(), "older").substring(0, 13)))
        .isGreaterThan(fixture.nowMillis());
  }

  @Test
  void secondPromotion_keepsTheRosterAndTheBase_onlyOfAnUnfinishedPeriod() {
    history("a 1");
    fixture.redis().command("HSET", "{hf:0}:g", "*", "");
    fixture.mark(5).pause(-1, 30_000);
    openOn("b 2", true, LONG_AGO);
    assertThat(roster()).containsExactly("*");
    fixture.redis().command("HDEL", KEYS.sessions(), "@");
    openOn("c 3", true, LONG_AGO);
    assertThat(roster()).containsExactly("new0");
  }

  @Test
  void periodThatNobodyEnded_carriesOver_unlessItsTimeIsUpAndTheShardIsUnused() {
    history("a 1");
    fixture.redis().command("HSET", "{hf:0}:g", "*", "");
    fixture.pause(-30_000, -1);
    openOn("b 2", true, LONG_AGO);
    assertThat(roster()).isEmpty();

    fixture.redis().command("HSET", "{hf:0}:g", "*", "");
    fixture.pause(-30_000, -1);
    openOn("c 3", true, LONG_AGO);
    assertThat(roster()).containsExactlyInAnyOrder("*", "new0");
  }

  @Test
  void youngProcess_awaitsForgottenClients_unlessItHasCopiedAPrimary() {
    assertThat(openOn("a 1", false, 0)).isEqualTo("untouched");
    assertThat(roster()).containsExactly("*");
    fixture.redis().command("HDEL", KEYS.sessions(), "@");
    openOn("b 2", true, 10_000);
    assertThat(roster()).containsExactly("new0");
  }

  @Test
  void enablingTheOption_awaitsNobody_andANewReplicationIdAloneIsNoCrash() {
    client("live", 20_000);
    openOn("a 1", false, LONG_AGO);
    assertThat(roster()).isEmpty();
    fixture.redis().command("HDEL", KEYS.sessions(), "@", "^");
    assertThat(openOn("a 2", false, LONG_AGO)).isEqualTo("opened");
    assertThat(openOn("a 3", true, LONG_AGO)).isEqualTo("marked");
  }

  @Test
  void clientWhoseSessionWasNotReplicated_isAwaitedOnceItArrives() {
    history("a 1");
    open(KEYS.withRoster(KEYS.forOpening()), 0, LONG_AGO, "unknown", "30000", "b 2", "true");
    assertThat(roster()).containsExactly("unknown");
  }

  @Test
  void duringAPause_noScriptGrants() {
    fixture.session("s").pause(-1, -1);
    assertThat(callExpectingNoChange(() -> request("r", "all"))).isEqualTo("grace");
    assertThat(callExpectingNoChange(() -> request("r", "1"))).isEqualTo("grace");
    String[] records = {KEYS.sessions(), fixture.recordKey()};
    assertThat(run(Script.REQUEST_LOCKS, records, "s", "3", "all", "r", "0", "t\tn"))
        .isEqualTo("grace");
    String[] keys = fixture.lockKeys().forRequests();
    assertThat(fixture.run(Script.BATCH_LOCKS, keys, "s", "3", "2", "r", "t\tn"))
        .isEqualTo(List.of("grace"));
    assertThat(fixture.currentHolder()).isEqualTo("none");
  }

  @Test
  void duringAPause_aLeaseThatLooksExpired_outlastsCancellationsAndTheSweep() {
    fixture.session("s").holder("r", "s", fixture.nowMillis() - 1).waiter("r1", "s").pause(-1, -1);
    String[] keys = fixture.lockKeys().forRequests();
    run(Script.RELEASE_LOCK, keys, "s", "3", "r1");
    assertThat(run(Script.SWEEP_LOCK, keys)).isEqualTo("kept");
    assertThat(fixture.currentHolder()).isEqualTo("r s");
  }

  @Test
  void duringAPause_aReleaseHandsNothingOff_andWaitersKeepTheirPlaces() {
    fixture.session("s").holder("r", "s").fairWaiter("r1", "s").fairWaiter("r2", "s").pause(-1, -1);
    try (RawRedis subscriber = fixture.subscribe("s")) {
      assertThat(run(Script.RELEASE_LOCK, fixture.lockKeys().forRequests(), "s", "3", "r"))
          .isEqualTo("released free");
      assertThat(nextMessage(subscriber)).isEqualTo("refused r1");
    }
    assertThat(fixture.queued()).containsExactly("r1", "r2");
    fixture.redis().command("HDEL", KEYS.sessions(), "@");
    assertThat(request("r2", "all")).startsWith("queued 1 ");
    assertThat(fixture.currentHolder()).isEqualTo("r1 s");
  }

  /** The start is known only roughly, and the last renewal is timed by another server's clock. */
  @Test
  void processYoungerThanLongestTtl_doesNotTrustARenewalFromAroundItsStart() {
    history("a 1");
    client("renewed-20s-ago", 10_000);
    openOn("b 2", true, 22_500);
    assertThat(roster()).contains("*");
  }

  @Test
  void guaranteedPause_lastsFromThreeSecondsToThreeMoreThanLongestTtl() {
    long before = fixture.nowMillis();
    openOn("a 1", false, 0);
    String[] pause = fixture.hashField(KEYS.sessions(), "@").split(" ", -1);
    assertThat(Long.parseLong(pause[1])).isGreaterThanOrEqualTo(before + 3_000);
    assertThat(Long.parseLong(pause[2])).isEqualTo(Long.parseLong(pause[1]) + 30_000);
  }

  @Test
  void pause_keepsACounterThatIsAheadOfTheClock() {
    fixture.sequenceCounter(1L << 52);
    openOn("a 1", false, 0);
    assertThat(fixture.hashField(KEYS.sessions(), "#")).isEqualTo("" + (1L << 52));
  }
}
