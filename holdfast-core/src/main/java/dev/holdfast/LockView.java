package dev.holdfast;

import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An immutable snapshot of a lock, semaphore or latch, with its holders and queue.
 *
 * <p>It may be stale, so do not rely on it for mutual exclusion. Holders whose session has ended
 * are shown only during their minimum hold time.
 *
 * @param name the name
 * @param kind the kind of primitive
 * @param capacity how many units it has: {@link #ALL_UNITS} for a lock, the permits of a semaphore;
 *     0 when none are set. For a latch, the remaining count
 * @param holders the current holders; empty when it is free
 * @param queue the waiters in queue order; empty for a latch
 */
public record LockView(
    String name, LockKind kind, long capacity, List<Holder> holders, List<Waiter> queue) {

  /**
   * The capacity of a lock. Capacity is measured in units: an exclusive holder holds all units, a
   * reader holds one, and a semaphore has one unit per permit.
   */
  public static final int ALL_UNITS = Integer.MAX_VALUE;

  /**
   * Copies the lists.
   *
   * @param name the name
   * @param kind the kind of primitive
   * @param capacity how many units it has
   * @param holders the current holders
   * @param queue the waiters
   */
  public LockView {
    holders = List.copyOf(holders);
    queue = List.copyOf(queue);
  }

  /**
   * A view of a lock.
   *
   * @param name the lock's name
   * @param holders the current holders
   * @param queue the waiters
   */
  public LockView(String name, List<Holder> holders, List<Waiter> queue) {
    this(name, LockKind.LOCK, ALL_UNITS, holders, queue);
  }

  /**
   * Whether it has holders or waiters, or is a latch with an open round.
   *
   * @return false if it is free and nobody waits
   */
  public boolean inUse() {
    boolean openRound = kind == LockKind.LATCH && capacity > 0;
    return openRound || !holders.isEmpty() || !queue.isEmpty();
  }

  /**
   * The identity of a holder or waiter, as reported by its client.
   *
   * @param client the client's name
   * @param host the host's name; empty when unknown
   * @param pid the process id; 0 when unknown
   * @param thread the requesting thread; empty when unknown
   * @param note the free text of the request; empty when there is none
   */
  public record Party(String client, String host, long pid, String thread, String note) {

    /** The placeholder for stores that do not record the requester. */
    public static final Party UNKNOWN = new Party("", "", 0, "", "");

    @Override
    public String toString() {
      StringBuilder text = new StringBuilder(client.isEmpty() ? "unknown" : client);
      if (!host.isEmpty() || pid != 0) {
        text.append(" (").append(host).append(pid == 0 ? "" : " pid " + pid);
        text.append(thread.isEmpty() ? "" : " thread " + thread).append(')');
      }
      return note.isEmpty() ? text.toString() : text.append(": ").append(note).toString();
    }
  }

  /**
   * A request that has been granted. One grant can serve several consecutive leases, because a
   * client may pass the lock between its threads without contacting the store.
   *
   * @param party the requester
   * @param since when the store granted it, by the store's clock; {@link Instant#EPOCH} when
   *     unknown
   * @param remaining how long it lasts without further renewal; never negative
   * @param fencingToken the token of the first lease of the grant
   * @param units how many units it holds
   * @param minimumHoldUntil when the {@linkplain DistributedLock#atLeast minimum hold} ends, in
   *     whole seconds; empty if there is none
   * @param minimumHoldOnly whether the holder has released the lock or its session has ended, so
   *     that only the minimum hold keeps the lock
   */
  public record Holder(
      Party party,
      Instant since,
      Duration remaining,
      long fencingToken,
      int units,
      Optional<Instant> minimumHoldUntil,
      boolean minimumHoldOnly) {

    // Clients store their cache time as a suffix of the note.
    private static final Pattern CACHED = Pattern.compile("\\[in use, or cached for ([^]]+)]$");

    /**
     * A holder without a minimum hold.
     *
     * @param party the requester
     * @param since when the store granted it
     * @param remaining how long it lasts without further renewal
     * @param fencingToken the token of the first lease of the grant
     * @param units how many units it holds
     */
    public Holder(Party party, Instant since, Duration remaining, long fencingToken, int units) {
      this(party, since, remaining, fencingToken, units, Optional.empty(), false);
    }

    /**
     * Returns a copy of this holder with a minimum hold.
     *
     * @param now the current time
     * @param left the remaining minimum hold time
     * @param holderGone whether the holder has released the lock or its session has ended
     * @return a holder whose remaining time includes the minimum
     */
    public Holder withMinimumHold(Instant now, Duration left, boolean holderGone) {
      return new Holder(
          party,
          since,
          holderGone || left.compareTo(remaining) > 0 ? left : remaining,
          fencingToken,
          units,
          Optional.of(now.plus(left).truncatedTo(ChronoUnit.SECONDS)),
          holderGone);
    }

    /** {@return the party and its minimum hold, for a message} */
    public String describe() {
      String start = minimumHoldOnly ? " [holder gone, " : " [";
      return party
          + minimumHoldUntil.map(it -> start + "minimum hold until " + it + "]").orElse("");
    }

    /**
     * How long the holder's client {@linkplain DistributedLock#cached caches} this grant after a
     * release. The store does not know whether it is in use at the moment.
     *
     * @return the time, parsed from the party's note; empty if the grant is never cached
     */
    public Optional<Duration> cacheTime() {
      Matcher cached = CACHED.matcher(party.note());
      try {
        return cached.find()
            ? Optional.of(DurationText.parse("lockCache", cached.group(1)))
            : Optional.empty();
      } catch (IllegalArgumentException notDuration) {
        return Optional.empty();
      }
    }
  }

  /**
   * A request that waits in the store.
   *
   * @param party the requester
   * @param since when it joined the queue, by the store's clock; empty when the store does not keep
   *     it
   * @param requestId the request's id
   * @param units how many units it requests
   */
  public record Waiter(Party party, Optional<Instant> since, String requestId, int units) {

    /**
     * A request for all units.
     *
     * @param party the requester
     * @param since when it joined the queue
     * @param requestId the request's id
     */
    public Waiter(Party party, Optional<Instant> since, String requestId) {
      this(party, since, requestId, ALL_UNITS);
    }
  }
}
