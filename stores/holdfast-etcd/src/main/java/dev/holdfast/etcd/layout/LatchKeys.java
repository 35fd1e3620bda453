package dev.holdfast.etcd.layout;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.spi.RequestId;

/**
 * The keys of one latch.
 *
 * <pre>
 *   hf/latch/NAME/              the round that is open; its number is the revision that created it
 *   hf/latch/NAME/await/REQUEST somebody awaits the end of that round, under its session's lease
 *   hf/latch/NAME/ended         the last round that has ended, if none is open
 *   hf/latch/NAME/tally/REQUEST one count-down of the open round
 * </pre>
 *
 * <p>Count-downs come last, so that who awaits can watch all but them.
 */
public final class LatchKeys {

  private static final String AWAIT = "await/";
  private static final String COUNT_DOWN = "tally/";

  private final KeyRange all;

  LatchKeys(KeyRange all) {
    this.all = all;
  }

  /** All keys of the latch. */
  public KeyRange all() {
    return all;
  }

  /** The open round. */
  public String record() {
    return all.first();
  }

  /** The last round that has ended. */
  public String ended() {
    return all.first() + "ended";
  }

  /** Where a request awaits the end of the open round. */
  public String await(RequestId id) {
    return all.first() + AWAIT + id.value();
  }

  /** All who await. */
  public KeyRange awaits() {
    return KeyRange.startingWith(all.first() + AWAIT);
  }

  /** A count-down. */
  public String countDown(RequestId id) {
    return all.first() + COUNT_DOWN + id.value();
  }

  /** All count-downs of the open round. */
  public KeyRange countDowns() {
    return KeyRange.startingWith(all.first() + COUNT_DOWN);
  }

  /** All but the count-downs. */
  public KeyRange watched() {
    return new KeyRange(all.first(), all.first() + COUNT_DOWN);
  }
}
