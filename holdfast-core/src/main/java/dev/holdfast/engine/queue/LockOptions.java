package dev.holdfast.engine.queue;

import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The validated options of a lock.
 *
 * @param fair whether waiters are served in strict FIFO order
 * @param leaseTime empty for a lease that is renewed with the session
 * @param note free text that is shown to operators who inspect the lock
 * @param atLeast the minimum hold time, for which the lock stays held even if it is released
 *     earlier; zero for none
 */
public record LockOptions(
    boolean fair, Optional<Duration> leaseTime, String note, Duration atLeast) {

  public static final LockOptions NONE =
      new LockOptions(false, Optional.empty(), "", Duration.ZERO);
  public static final int NOTE_LENGTH_MAX = 256;

  public LockOptions {
    leaseTime = leaseTime.map(Waits::checkedLeaseTime);
    atLeast = Waits.checkedMinimumHold(atLeast, leaseTime);
    if (note.length() > NOTE_LENGTH_MAX) {
      throw new IllegalArgumentException(
          "A note has at most " + NOTE_LENGTH_MAX + " characters; this one has " + note.length());
    }
  }

  /** The non-default options, as a suffix for {@code toString}. */
  public String describe() {
    return (fair ? ", fair" : "")
        + leaseTime.map(time -> ", lease time " + DurationText.of(time)).orElse("")
        + (atLeast.isZero() ? "" : ", at least " + DurationText.of(atLeast));
  }

  public LockOptions withFair(boolean fair) {
    return new LockOptions(fair, leaseTime, note, atLeast);
  }

  public LockOptions withLeaseTime(Optional<Duration> leaseTime) {
    return new LockOptions(fair, leaseTime, note, atLeast);
  }

  public LockOptions withNote(String note) {
    return new LockOptions(fair, leaseTime, Objects.requireNonNull(note, "note"), atLeast);
  }
}
