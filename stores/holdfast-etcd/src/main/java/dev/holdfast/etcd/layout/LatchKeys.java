package dev.holdfast.etcd.layout;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.spi.RequestId;

/**
 * The keys of one count-down latch. A <i>round</i> lasts from setting the count until it reaches
 * zero, and is <i>open</i> during that time. REQUEST is a request id.
 *
 * <pre>
 * hf/latch/NAME/               the open round; its number is the key's create revision
 * hf/latch/NAME/await/REQUEST  a waiter for that round, attached to its session's lease
 * hf/latch/NAME/ended          the last completed round, if none is open
 * hf/latch/NAME/tally/REQUEST  one countdown of the open round
 * </pre>
 *
 * <p>Countdowns sort last, so that waiters can watch a range that excludes them.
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

  /** The key that stores the open round. */
  public String stateKey() {
    return all.first();
  }

  /** The key that stores the last completed round. */
  public String endedKey() {
    return all.first() + "ended";
  }

  /** The key of a waiter for the open round. */
  public String waiterKey(RequestId id) {
    return all.first() + AWAIT + id.value();
  }

  /** The keys of all waiters. */
  public KeyRange waiterKeys() {
    return KeyRange.startingWith(all.first() + AWAIT);
  }

  /** The key of a countdown. */
  public String countDownKey(RequestId id) {
    return all.first() + COUNT_DOWN + id.value();
  }

  /** The keys of all countdowns of the open round. */
  public KeyRange countDownKeys() {
    return KeyRange.startingWith(all.first() + COUNT_DOWN);
  }

  /** All keys except the countdowns. */
  public KeyRange watchedRange() {
    return new KeyRange(all.first(), all.first() + COUNT_DOWN);
  }
}
