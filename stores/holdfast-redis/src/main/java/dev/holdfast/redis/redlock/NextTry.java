package dev.holdfast.redis.redlock;

import dev.holdfast.spi.Serial;
import java.time.Duration;

/**
 * When a claim that others are in the way of tries again: as soon as it hears of a release, and
 * otherwise after a pause.
 *
 * <p>Confined to the serial of its claim, except where noted.
 */
final class NextTry {

  private final RedlockParts parts;
  private final Serial serial;
  private final String key;
  private final Runnable attempt;
  private final SerialTimer timer;
  private final Backoff backoff;
  private boolean planned;
  private long plannedNanos;
  private boolean listening;

  /**
   * Plans nothing yet.
   *
   * @param attempt tries again; it says so by {@link #begins}
   */
  NextTry(RedlockParts parts, Serial serial, String key, Runnable attempt) {
    this.parts = parts;
    this.serial = serial;
    this.key = key;
    this.attempt = attempt;
    this.timer = new SerialTimer(parts, serial);
    this.backoff = new Backoff(parts);
  }

  /** An attempt begins, planned or not. */
  void begins() {
    forget();
    backoff.begin();
  }

  private void forget() {
    planned = false;
    timer.cancel();
  }

  /** Whether a request that may not wait for others can try once more where nobody has won. */
  boolean mayStillWin() {
    return backoff.mayStillWin();
  }

  /** Plans the next attempt behind one that others were in the way of. */
  void after(Round.Result.Contended why) {
    plan(backoff.nanos(why));
  }

  private void plan(long nanos) {
    planned = true;
    plannedNanos = parts.now() + nanos;
    timer.set(Duration.ofNanos(nanos), this::now);
  }

  private void now() {
    if (planned) {
      attempt.run();
    }
  }

  /** Hears of releases from now on. */
  void listen() {
    if (!listening) {
      listening = true;
      // What was freed before anybody listened is found by one more try.
      parts.listen(key, this).thenRun(() -> serial.run(this::now));
    }
  }

  /** The lock was freed on a node. May be called by any thread. */
  void freed(int node) {
    serial.run(
        () -> {
          boolean enough = backoff.freed(node);
          if (planned && enough) {
            now();
          } else if (planned && plannedNanos - parts.now() > backoff.soonNanos()) {
            plan(backoff.soonNanos());
          }
        });
  }

  /** There is no next attempt, and nothing to hear of. */
  void end() {
    forget();
    if (listening) {
      listening = false;
      parts.listenNoMore(key, this);
    }
  }
}
