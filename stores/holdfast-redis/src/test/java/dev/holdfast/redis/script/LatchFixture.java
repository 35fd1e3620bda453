package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;

/**
 * Writes and reads the keys of one latch, on the server of a {@link ScriptFixture}. A round is one
 * use of the latch, from setting the count until it reaches zero; consecutive rounds form a series.
 * Scripts reply with a status, the round, the first round of its series, and the remaining count.
 */
final class LatchFixture {

  private static final LatchKeys KEYS =
      ScriptFixture.KEYS.latch(new ResourceId(ResourceKind.LATCH, ScriptFixture.LOCK));
  static final String STATE_KEY = KEYS.forUpdate()[1];
  static final String COUNT_DOWNS_KEY = KEYS.forUpdate()[2];
  static final String WAITERS_KEY = KEYS.forUpdate()[3];

  private final ScriptFixture fixture;

  LatchFixture(ScriptFixture fixture) {
    this.fixture = fixture;
  }

  /**
   * Stores round 7, of a series that began with round 5, with the initial count {@code total} and
   * the ids of the count-down requests applied so far.
   */
  LatchFixture openRound(int total, String... countDowns) {
    fixture.redis().command("SET", STATE_KEY, "%016d %016d %016d setter".formatted(7, 5, total));
    for (String id : countDowns) {
      fixture.redis().command("SADD", COUNT_DOWNS_KEY, id);
    }
    return this;
  }

  /** Stores round 7 as ended, with a count of zero. */
  LatchFixture endedRound() {
    openRound(0);
    fixture.redis().command("PEXPIRE", STATE_KEY, ScriptFixture.DAY_MILLIS);
    return this;
  }

  LatchFixture waiter(String request, String session) {
    fixture.redis().command("HSET", WAITERS_KEY, request, session);
    fixture.redis().command("PEXPIRE", WAITERS_KEY, ScriptFixture.DAY_MILLIS);
    return this;
  }

  String run(Script script, String... arguments) {
    String[] keys =
        script == Script.INSPECT_LATCH
            ? KEYS.forInspection()
            : script == Script.CANCEL_LATCH_AWAIT ? KEYS.forCancelAwait() : KEYS.forUpdate();
    return (String) fixture.run(script, keys, arguments);
  }

  /** Reads the latch without a session. */
  String read() {
    return (String) fixture.run(Script.READ_LATCH, KEYS.forReading());
  }

  String storedState() {
    return fixture.stringValue(STATE_KEY);
  }

  long stateMillisLeft() {
    return fixture.millisLeft(STATE_KEY);
  }

  String waiterSession(String request) {
    return fixture.hashField(WAITERS_KEY, request);
  }

  long waitersMillisLeft() {
    return fixture.millisLeft(WAITERS_KEY);
  }
}
