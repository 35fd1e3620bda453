package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptFixture.KEYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.RawRedis;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** How {@code open-session} begins a grace period, and what the other scripts do during one. */
class GracePeriodScriptsTest extends ScriptTestBase {

  private static final long LONG_AGO = 3_600_000;

  private int opened;

  /** A client that opens a session. By default it is new, and on an old remote server. */
  private final class Caller {
    long seen;
    @Nullable Long uptimeMillis = LONG_AGO;
    String predecessor = "";
    long longest = 30_000;
    String history = "b 2";
    boolean promoted;
    String left = "";
    boolean local;

    Caller upFor(@Nullable Long millis) {
      uptimeMillis = millis;
      return this;
    }

    Caller local() {
      local = true;
      return this;
    }

    /** It had a session on another server until so long ago. */
    Caller returningAfter(long millis) {
      predecessor = "earlier";
      left = "" + millis;
      return this;
    }

    String open() {
      Object start = uptimeMillis == null ? "" : fixture.nowMillis() - uptimeMillis - 1_000;
      String[] arguments =
          Stream.of(
                  "new" + opened++,
                  1,
                  seen,
                  30_000,
                  "1 host new",
                  1,
                  start,
                  predecessor,
                  longest,
                  history,
                  promoted,
                  "",
                  left,
                  local,
                  KEYS.commonChannel(0))
              .map(String::valueOf)
              .toArray(String[]::new);
      return run(Script.OPEN_SESSION, KEYS.withRoster(KEYS.forOpening()), arguments)
          .split(" ", -1)[0];
    }
  }

  private String openHavingSeen(long sequence) {
    Caller caller = new Caller().upFor(0L);
    caller.seen = sequence;
    return caller.open();
  }

  private String openOn(String history, boolean promoted, long uptimeMillis) {
    Caller caller = new Caller().upFor(uptimeMillis);
    caller.history = history;
    caller.promoted = promoted;
    return caller.open();
  }

  private void assertPauseEndsIn(long earliestMillis, long latestMillis) {
    String[] pause = fixture.hashField(KEYS.sessions(), "@").split(" ", -1);
    assertThat(Long.parseLong(pause[1]) - fixture.nowMillis())
        .isBetween(earliestMillis - 900, earliestMillis + 1);
    assertThat(Long.parseLong(pause[2]) - fixture.nowMillis())
        .isBetween(latestMillis - 900, latestMillis + 1);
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
  void oldEmptyServer_doesNotPause() {
    assertThat(new Caller().open()).isEqualTo("first");
    assertThat(new Caller().open()).isEqualTo("opened");
    assertThat(fixture.hashField(KEYS.sessions(), "@")).isEqualTo("null");
  }

  @Test
  void youngRemoteServer_pausesForATtlFromItsStart() {
    fixture.outOfMemory();
    assertThat(new Caller().upFor(20_000L).open()).isEqualTo("untouched");
    assertPauseEndsIn(3_000, 14_000);
    assertThat(roster()).containsExactly("*");
  }

  @Test
  void youngLocalServer_pausesBriefly_untilAClientThatKnewAnEarlierOneArrives() {
    new Caller().upFor(0L).local().open();
    assertPauseEndsIn(2_800, 2_800);
    assertThat(roster()).isEmpty();

    assertThat(new Caller().upFor(0L).local().returningAfter(500).open()).isEqualTo("untouched");
    assertPauseEndsIn(3_000, 33_000);
    assertThat(roster()).containsExactlyInAnyOrder("*", "new0", "earlier");

    fixture.redis().command("HDEL", KEYS.sessions(), "@", "^");
    assertThat(new Caller().upFor(0L).local().returningAfter(500).open()).isEqualTo("opened");
  }

  @Test
  void localServerThatRestartedWithItsData_takesTheLongPauseOnlyIfItHasASession() {
    history("a 1");
    assertThat(new Caller().upFor(5_000L).local().open()).isEqualTo("first");

    fixture.redis().command("DEL", KEYS.sessions());
    history("a 1");
    client("holder", 10_000);
    new Caller().upFor(5_000L).local().open();
    assertPauseEndsIn(3_000, 29_000);
  }

  @Test
  void sessionFromBeforeARestartLongAgo_isNotAwaited() {
    history("a 1");
    client("killed", -2 * LONG_AGO);
    assertThat(new Caller().open()).isEqualTo("first");
  }

  @Test
  void earlierServerThatOutlastedThisOnesStart_makesThePauseCountFromTheClientsDeparture() {
    new Caller().open();
    new Caller().returningAfter(4_000).open();
    assertPauseEndsIn(3_000, 29_000);
  }

  @Test
  void longerTtl_ofAStoredSessionOrAReturningClient_prolongsThePause() {
    history("a 1");
    fixture.redis().command("HSET", KEYS.descriptions(), "slow", "1 host slow");
    fixture.redis().command("HSET", KEYS.sessions(), "slow", fixture.nowMillis() + " 0000060000 1");
    openOn("b 2", true, LONG_AGO);
    assertPauseEndsIn(3_000, 63_000);

    Caller caller = new Caller();
    caller.promoted = true;
    caller.longest = 90_000;
    caller.open();
    assertPauseEndsIn(3_000, 63_000);
    caller.returningAfter(0).open();
    assertPauseEndsIn(3_000, 93_000);
  }

  @Test
  void subscriberWithoutData_showsAFlush_andIsTold() {
    try (RawRedis subscriber = fixture.subscribe("db0")) {
      Caller caller = new Caller();
      caller.promoted = true;
      assertThat(caller.open()).isEqualTo("untouched");
      assertThat(nextMessage(subscriber)).isEqualTo("flushed");
    }
    assertPauseEndsIn(3_000, 33_000);
    assertThat(roster()).containsExactly("*");
  }

  @Test
  void flushedLocalServer_pausesOnlyWhileASubscriberIsAwaited() {
    String[] keys = KEYS.withRoster(KEYS.sessionsAndDescriptions());
    try (RawRedis subscriber = fixture.subscribe("db0")) {
      new Caller().local().open();
      assertThat(nextMessage(subscriber)).isEqualTo("flushed");
      assertThat(run(Script.AWAIT_GRACE, keys, "")).containsPattern("^paused \\d+\n~.*:db0:\\d+$");
    }
    await().until(() -> run(Script.AWAIT_GRACE, keys, "").equals("over"));
    assertThat(roster()).isEmpty();
  }

  @Test
  void remoteServerOfUnknownAge_takesTheLongPauseOnlyIfItIsEmpty() {
    new Caller().upFor(null).open();
    assertThat(roster()).containsExactly("*");

    fixture.redis().command("DEL", "{hf:0}:g", KEYS.sessions());
    new Caller().upFor(null).open();
    assertThat(roster()).isEmpty();
  }

  @Test
  void serverThatHidesItsIds_isNewIfItLacksTheSessionOfAReturningClient() {
    Caller caller = new Caller().upFor(null).local();
    caller.history = " ";
    caller.open();
    assertPauseEndsIn(3_000, 3_000);
    fixture.redis().command("HDEL", KEYS.sessions(), "@", "^");

    caller.returningAfter(0).predecessor = "new0";
    assertThat(caller.open()).isEqualTo("opened");
    caller.predecessor = "lost";
    caller.open();
    assertPauseEndsIn(3_000, 33_000);
    assertThat(roster()).contains("*");
  }

  @Test
  void serverThatHidesItsIds_isNewIfItLacksAGrantThatAReturningClientHasSeen() {
    Caller caller = new Caller().upFor(null).local();
    caller.history = " ";
    caller.open();
    fixture.redis().command("HDEL", KEYS.sessions(), "@", "^");
    history(" ");
    caller.returningAfter(0).predecessor = "new0";
    caller.seen = Long.parseLong(fixture.hashField(KEYS.sessions(), "#"));
    assertThat(caller.open()).isEqualTo("opened");

    caller.seen++;
    assertThat(caller.open()).isEqualTo("marked");
    assertPauseEndsIn(3_000, 33_000);
  }

  @Test
  void missingSession_isForgottenOnlyWithoutDataOrWhileLeasesCanBeReclaimed() {
    assertThat(request("r", "all")).isEqualTo("forgotten");
    new Caller().open();
    assertThat(request("r", "all")).isEqualTo("gone");
    new Caller().returningAfter(0).open();
    assertThat(request("r", "all")).isEqualTo("forgotten");
  }

  @Test
  void mark_followsTheCounter_untilALockIsGranted() {
    openHavingSeen(0);
    long ahead = (fixture.nowMillis() + LONG_AGO) * 1_000;
    assertThat(openHavingSeen(ahead)).isEqualTo("untouched");
    run(Script.RAISE_SEQUENCE, KEYS.forSession(), "" + (ahead + 5));
    String[] latch = {KEYS.sessions(), "{hf:0}:d:n", "{hf:0}:dc:n", "{hf:0}:dw:n"};
    assertThat(run(Script.SET_LATCH, latch, "new0", "1", "r", "0", "1")).startsWith("applied");
    assertThat(openHavingSeen(0)).isEqualTo("untouched");
    fixture.sequenceCounter(ahead + 7);
    assertThat(openHavingSeen(0)).isEqualTo("paused");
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
  void upgrade_awaitsNobody_andANewReplicationIdAloneIsNoCrash() {
    client("live", 20_000);
    openOn("a 1", false, LONG_AGO);
    assertThat(roster()).isEmpty();
    fixture.redis().command("HDEL", KEYS.sessions(), "@", "^");
    assertThat(openOn("a 2", false, LONG_AGO)).isEqualTo("opened");
    assertThat(openOn("a 3", true, LONG_AGO)).isEqualTo("untouched");
  }

  @Test
  void clientWhoseSessionWasNotReplicated_isAwaitedOnceItArrives() {
    history("a 1");
    Caller caller = new Caller().returningAfter(0);
    caller.promoted = true;
    caller.open();
    assertThat(roster()).containsExactly("earlier");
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
  void pause_lastsFromThreeSecondsToThreeMoreThanLongestTtl() {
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
