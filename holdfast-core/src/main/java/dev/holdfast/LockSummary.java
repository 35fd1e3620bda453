package dev.holdfast;

import dev.holdfast.LockView.Holder;
import java.util.Comparator;
import java.util.Optional;

/**
 * A snapshot of one lock, semaphore or latch, as returned by {@link LockClient#list}.
 *
 * @param name the name as the application gave it
 * @param kind the kind of primitive
 * @param capacity a semaphore's total permits, a latch's remaining count, or {@link
 *     LockView#ALL_UNITS} for a lock
 * @param holder the oldest holder; empty if there is none
 * @param holders the number of holders
 * @param waiting the number of waiters; the sum of holders and waiters is capped at {@link
 *     #COUNTED_MAX}
 */
public record LockSummary(
    String name, LockKind kind, long capacity, Optional<Holder> holder, int holders, int waiting) {

  /** The cap on the sum of the holder and waiter counts. */
  public static final int COUNTED_MAX = 500;

  /**
   * Summarizes a view.
   *
   * @param view who holds it and who waits
   * @return the summary
   */
  public static LockSummary of(LockView view) {
    int holders = Math.min(COUNTED_MAX, view.holders().size());
    return new LockSummary(
        view.name(),
        view.kind(),
        view.capacity(),
        view.holders().stream().min(Comparator.comparing(Holder::since)),
        holders,
        Math.min(COUNTED_MAX - holders, view.queue().size()));
  }

  /**
   * Whether the counts reached {@link #COUNTED_MAX}, so that there may be more holders or waiters.
   *
   * @return true if the counts are only lower bounds
   */
  public boolean more() {
    return holders + waiting >= COUNTED_MAX;
  }
}
