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
 * @param cacheTime how long the client keeps the grant after the release; zero for not at all
 * @param traced whether acquisitions record their stack trace, for the leak threshold
 */
public record LockOptions(
    boolean fair,
    Optional<Duration> leaseTime,
    String note,
    Duration atLeast,
    Duration cacheTime,
    boolean traced) {

  public static final LockOptions NONE =
      new LockOptions(false, Optional.empty(), "", Duration.ZERO, Duration.ZERO, false);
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
        + (atLeast.isZero() ? "" : ", at least " + DurationText.of(atLeast))
        + (isCacheable() ? ", cached for " + DurationText.of(cacheTime) : "");
  }

  /**
   * Whether an option must be enforced by the store, so that the acquisition cannot share or reuse
   * another grant.
   */
  boolean needsOwnGrant() {
    return fair || leaseTime.isPresent() || !atLeast.isZero();
  }

  boolean isCacheable() {
    return !cacheTime.isZero() && !needsOwnGrant();
  }

  /**
   * The note to send to the store. The store is not notified when a grant is cached or reused, so
   * the note of a cacheable lock always says "in use, or cached".
   */
  String storedNote() {
    if (!isCacheable()) {
      return note;
    }
    return (note.isEmpty() ? "" : note + " ")
        + "[in use, or cached for "
        + DurationText.of(cacheTime)
        + "]";
  }

  public LockOptions withAtLeast(Duration atLeast) {
    return new LockOptions(fair, leaseTime, note, atLeast, cacheTime, traced);
  }

  public LockOptions withCacheTime(Duration cacheTime) {
    return new LockOptions(fair, leaseTime, note, atLeast, cacheTime, traced);
  }

  public LockOptions withTraced(boolean traced) {
    return new LockOptions(fair, leaseTime, note, atLeast, cacheTime, traced);
  }

  public LockOptions withFair(boolean fair) {
    return new LockOptions(fair, leaseTime, note, atLeast, cacheTime, traced);
  }

  public LockOptions withLeaseTime(Optional<Duration> leaseTime) {
    return new LockOptions(fair, leaseTime, note, atLeast, cacheTime, traced);
  }

  public LockOptions withNote(String note) {
    return new LockOptions(
        fair, leaseTime, Objects.requireNonNull(note, "note"), atLeast, cacheTime, traced);
  }
}
