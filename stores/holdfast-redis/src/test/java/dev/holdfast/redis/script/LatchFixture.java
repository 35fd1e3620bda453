package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;

/** Writes and reads the keys of one latch, on the server of a {@link ScriptFixture}. */
final class LatchFixture {

  private static final LatchKeys KEYS =
      ScriptFixture.KEYS.latch(new ResourceId(ResourceKind.LATCH, ScriptFixture.LOCK));
  static final String RECORD = KEYS.forUpdate()[1];
  static final String COUNT_DOWNS = KEYS.forUpdate()[2];
  static final String WAITERS = KEYS.forUpdate()[3];

  private final ScriptFixture fixture;

  LatchFixture(ScriptFixture fixture) {
    this.fixture = fixture;
  }

  /**
   * Stores an open round numbered 7, in a series that began with round 5, with the given count-down
   * request ids.
   */
  LatchFixture openRound(int total, String... countDowns) {
    fixture.redis().command("SET", RECORD, "%016d %016d %016d setter".formatted(7, 5, total));
    for (String id : countDowns) {
      fixture.redis().command("SADD", COUNT_DOWNS, id);
    }
    return this;
  }

  /** Stores round 7 as ended, with a count of zero. */
  LatchFixture endedRound() {
    openRound(0);
    fixture.redis().command("PEXPIRE", RECORD, ScriptFixture.DAY_MILLIS);
    return this;
  }

  LatchFixture waiter(String request, String session) {
    fixture.redis().command("HSET", WAITERS, request, session);
    fixture.redis().command("PEXPIRE", WAITERS, ScriptFixture.DAY_MILLIS);
    return this;
  }

  String run(Script script, String... arguments) {
    String[] keys =
        script == Script.INSPECT_LATCH
            ? KEYS.forInspection()
            : script == Script.LEAVE_LATCH ? KEYS.forCancelAwait() : KEYS.forUpdate();
    return (String) fixture.run(script, keys, arguments);
  }

  /** Reads the latch without a session. */
  String read() {
    return (String) fixture.run(Script.READ_LATCH, KEYS.forReading());
  }

  String record() {
    return fixture.text(RECORD);
  }

  long recordMillisLeft() {
    return fixture.millisLeft(RECORD);
  }

  String waiterSession(String request) {
    return fixture.field(WAITERS, request);
  }

  long waitersMillisLeft() {
    return fixture.millisLeft(WAITERS);
  }
}
