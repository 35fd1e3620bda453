package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisVersion;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;

/**
 * A fixture for the scripts of one latch. The sessions {@code s} and {@code other} are live, with
 * epoch 3, and {@code over} has expired.
 */
final class LatchFixture implements AutoCloseable {

  static final LatchKeys LATCH =
      ScriptFixture.KEYS.latch(new ResourceId(ResourceKind.LATCH, ScriptFixture.LOCK));
  static final String[] KEYS = LATCH.forRounds();

  private final ScriptFixture base;

  LatchFixture(RedisVersion version) {
    base = ScriptFixture.on(version.assumeAvailable());
    base.session("s").session("other").expiredSession("over");
  }

  ScriptFixture base() {
    return base;
  }

  /** Stores round 7 of a series that began with round 5, and the ids of its count-downs. */
  LatchFixture openRound(int total, String... countDowns) {
    latch("7", "5", total);
    if (countDowns.length > 0) {
      command("SADD", KEYS[2], countDowns);
    }
    return this;
  }

  /** Stores the same round as ended. */
  LatchFixture endedRound() {
    latch("7", "5", 0);
    base.redis().command("PEXPIRE", KEYS[1], ScriptFixture.DAY_MILLIS);
    return this;
  }

  private void latch(String round, String from, int total) {
    String text = "%016d %016d %016d %s";
    base.redis()
        .command(
            "SET",
            KEYS[1],
            text.formatted(Long.parseLong(round), Long.parseLong(from), total, "setter"));
  }

  LatchFixture waiter(String request, String session) {
    base.redis().command("HSET", KEYS[3], request, session);
    base.redis().command("PEXPIRE", KEYS[3], ScriptFixture.DAY_MILLIS);
    return this;
  }

  private void command(String name, String key, String... values) {
    String[] words = Arrays.copyOf(new String[] {name, key}, 2 + values.length);
    System.arraycopy(values, 0, words, 2, values.length);
    base.redis().command(words);
  }

  String run(Script script, String... arguments) {
    String[] keys =
        script == Script.INSPECT_LATCH
            ? LATCH.forInspection()
            : script == Script.LEAVE_LATCH ? LATCH.forLeaving() : KEYS;
    return (String) base.run(script, keys, arguments);
  }

  /** Reads the latch without a session. */
  String read() {
    return (String) base.run(Script.READ_LATCH, LATCH.forReading());
  }

  /** Returns the latch record. */
  String latch() {
    return base.text(KEYS[1]);
  }

  long latchMillisLeft() {
    return base.millisLeft(KEYS[1]);
  }

  String waiterSession(String request) {
    return base.field(KEYS[3], request);
  }

  long waitersMillisLeft() {
    return base.millisLeft(KEYS[3]);
  }

  Map<String, String> snapshot() {
    return base.snapshot();
  }

  static String nextMessage(RawRedis subscriber) {
    return String.valueOf(subscriber.awaitPush(Duration.ofSeconds(10)).orElseThrow().get(2));
  }

  static boolean receivesNothing(RawRedis subscriber) {
    return subscriber.awaitPush(Duration.ofMillis(100)).isEmpty();
  }

  @Override
  public void close() {
    base.close();
  }
}
