package dev.holdfast.spi;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockView;
import java.util.List;

/**
 * The first holders and waiters of a lock or semaphore, with counts of those omitted. The counts
 * may include requests of sessions that have ended.
 *
 * @param view a snapshot with at most {@link #LISTED_MAX} holders and at most {@link #LISTED_MAX}
 *     waiters
 * @param omittedHolders how many holders the view omits
 * @param omittedUnits the total units of the omitted holders; a unit is one permit or one reader's
 *     share of a lock
 * @param omittedWaiters how many waiters the view omits
 * @param holdersCounted false if there were too many holders to count; the uncounted holders are
 *     then included in the waiter count
 */
public record QueueHead(
    LockView view,
    int omittedHolders,
    long omittedUnits,
    int omittedWaiters,
    boolean holdersCounted) {

  /** The maximum length of the holder list, and of the waiter list. */
  public static final int LISTED_MAX = 16;

  /**
   * Truncates a view.
   *
   * @param view a view with any number of holders and waiters
   * @return the first holders and waiters, with counts of those omitted
   */
  public static QueueHead of(LockView view) {
    List<LockView.Holder> holders = truncate(view.holders());
    List<LockView.Waiter> queue = truncate(view.queue());
    return new QueueHead(
        new LockView(view.name(), view.kind(), view.capacity(), holders, queue),
        view.holders().size() - holders.size(),
        sumUnits(view.holders()) - sumUnits(holders),
        view.queue().size() - queue.size(),
        true);
  }

  private static <T> List<T> truncate(List<T> all) {
    return all.subList(0, Math.min(LISTED_MAX, all.size()));
  }

  private static long sumUnits(List<LockView.Holder> holders) {
    return holders.stream().mapToLong(LockView.Holder::units).sum();
  }

  /**
   * Counts the holders.
   *
   * @return those listed and those omitted
   */
  public int holders() {
    return view.holders().size() + omittedHolders;
  }

  /**
   * Counts the units in use.
   *
   * @return the units of the holders, listed or omitted
   */
  public long heldUnits() {
    return sumUnits(view.holders()) + omittedUnits;
  }

  /**
   * Counts the waiters.
   *
   * @return those listed and those omitted
   */
  public int waiters() {
    return view.queue().size() + omittedWaiters;
  }

  /**
   * Whether the view lists every holder.
   *
   * @return false if it may omit one
   */
  public boolean listsAllHolders() {
    return holdersCounted && omittedHolders == 0;
  }

  /**
   * Whether the view is what {@link DistributedLock#inspect} would return.
   *
   * @return true if it omits nothing
   */
  public boolean isComplete() {
    return listsAllHolders() && omittedWaiters == 0;
  }
}
