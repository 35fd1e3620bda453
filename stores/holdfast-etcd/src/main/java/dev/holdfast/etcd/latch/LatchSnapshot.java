package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.codec.LatchText;
import java.util.ArrayList;
import java.util.List;

/**
 * A latch as it was read at one moment.
 *
 * @param open the number of the round whose record is there; 0 if none is
 * @param endedAt the revision at which the last end was written; 0 if none is known
 * @param text the value of whichever of the two exists
 * @param tallied how often the open round was counted down
 */
record LatchSnapshot(long open, long endedAt, LatchText text, long tallied) {

  private static final LatchText NOTHING = new LatchText(0, 0, 0, new RequestId(""));

  /** Appends the reads of a latch. */
  static List<Op> steps(LatchKeys keys, Op... before) {
    List<Op> steps = new ArrayList<>(List.of(before));
    steps.add(Op.get(keys.record()));
    steps.add(Op.get(keys.ended()));
    steps.add(Op.count(keys.tallies()));
    return steps;
  }

  /** Decodes their results, which start at an index. */
  static LatchSnapshot of(List<Found> steps, int at) {
    Found record = steps.get(at);
    Found ended = steps.get(at + 1);
    LatchText text =
        record.key().or(ended::key).map(stored -> LatchText.parse(stored.value())).orElse(NOTHING);
    return new LatchSnapshot(
        record.key().map(stored -> stored.createRevision()).orElse(0L),
        ended.modRevision(),
        text,
        steps.get(at + 2).count());
  }

  /** The last round; 0 if none is known. */
  long round() {
    return open > 0 ? open : text.round();
  }

  /** Whether the round was counted down to zero, and its end is not written yet. */
  boolean isDone() {
    return open > 0 && tallied >= text.count();
  }

  /** The end of the open round, as it is to be written. */
  LatchText end() {
    return new LatchText(open, from(), text.count(), text.setter());
  }

  private long from() {
    return text.from() == 0 ? round() : text.from();
  }

  LatchState state() {
    if (round() == 0) {
      return LatchState.NONE;
    }
    long count = open == 0 ? 0 : Math.max(0, text.count() - tallied);
    return new LatchState(round(), from(), count);
  }
}
