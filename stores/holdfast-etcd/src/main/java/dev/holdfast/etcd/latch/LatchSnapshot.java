package dev.holdfast.etcd.latch;

import dev.holdfast.etcd.layout.LatchKeys;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.codec.LatchValue;
import java.util.ArrayList;
import java.util.List;

/**
 * The state of a count-down latch at one revision. A <i>round</i> lasts from setting the count
 * until it reaches zero, and is numbered by the revision at which it started.
 *
 * @param openRound the number of the round in progress; 0 if there is none
 * @param endedRevision the revision at which the last completed round was recorded; 0 if unknown
 * @param value the stored value of the open round, or else of the last completed round
 * @param countDowns the number of countdowns in the open round
 */
record LatchSnapshot(long openRound, long endedRevision, LatchValue value, long countDowns) {

  private static final LatchValue EMPTY = new LatchValue(0, 0, 0, new RequestId(""));

  /** Returns the given operations, followed by the three reads that {@link #of} decodes. */
  static List<Op> reads(LatchKeys keys, Op... precedingOps) {
    List<Op> ops = new ArrayList<>(List.of(precedingOps));
    ops.add(Op.get(keys.stateKey()));
    ops.add(Op.get(keys.endedKey()));
    ops.add(Op.count(keys.countDownKeys()));
    return ops;
  }

  /** Decodes the results of {@link #reads}, which start at the given index. */
  static LatchSnapshot of(List<OpResult> ops, int index) {
    OpResult openRoundResult = ops.get(index);
    OpResult endedRoundResult = ops.get(index + 1);
    LatchValue value =
        openRoundResult
            .key()
            .or(endedRoundResult::key)
            .map(stored -> LatchValue.parse(stored.value()))
            .orElse(EMPTY);
    return new LatchSnapshot(
        openRoundResult.key().map(stored -> stored.createRevision()).orElse(0L),
        endedRoundResult.modRevision(),
        value,
        ops.get(index + 2).count());
  }

  /** The last round; 0 if none is known. */
  long round() {
    return openRound > 0 ? openRound : value.round();
  }

  /** Whether the count has reached zero, but the round's completion is not yet written. */
  boolean needsCompletion() {
    return openRound > 0 && countDowns >= value.count();
  }

  /** The value to store when the open round completes. */
  LatchValue completedRoundValue() {
    return new LatchValue(openRound, earliestKnownRound(), value.count(), value.startedBy());
  }

  /** The first round since the latch was last created. */
  private long earliestKnownRound() {
    return value.earliestKnownRound() == 0 ? round() : value.earliestKnownRound();
  }

  LatchState state() {
    if (round() == 0) {
      return LatchState.NONE;
    }
    long count = openRound == 0 ? 0 : Math.max(0, value.count() - countDowns);
    return new LatchState(round(), earliestKnownRound(), count);
  }
}
