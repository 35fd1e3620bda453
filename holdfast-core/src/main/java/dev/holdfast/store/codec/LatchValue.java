package dev.holdfast.store.codec;

import dev.holdfast.spi.RequestId;
import java.util.Map;

/**
 * The value that etcd or ZooKeeper stores for one round of a latch. A round is one countdown, and
 * is open until the count reaches zero.
 *
 * @param round the round number; 0 while the round is open. An open round is numbered by the
 *     revision (or zxid) at which this value was created
 * @param earliestKnownRound the first round since the latch was last created; 0 if that is this
 *     round
 * @param count the initial count
 * @param startedBy the request that started the round
 */
public record LatchValue(long round, long earliestKnownRound, long count, RequestId startedBy) {

  /** The text to store. */
  public String format() {
    StringBuilder text = new StringBuilder("v=1");
    if (round > 0) {
      KeyValueCodec.append(text, "round", Long.toString(round));
    }
    KeyValueCodec.append(text, "from", Long.toString(earliestKnownRound));
    KeyValueCodec.append(text, "count", Long.toString(count));
    KeyValueCodec.append(text, "setter", startedBy.value());
    return text.toString();
  }

  /** Parses a value. */
  public static LatchValue parse(String text) {
    Map<String, String> fields = KeyValueCodec.parse(text);
    return new LatchValue(
        KeyValueCodec.numberOrZero(fields, "round"),
        KeyValueCodec.numberOrZero(fields, "from"),
        KeyValueCodec.numberOrZero(fields, "count"),
        new RequestId(fields.getOrDefault("setter", "")));
  }
}
