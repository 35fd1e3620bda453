package dev.holdfast;

import dev.holdfast.LockView.Holder;
import java.util.Comparator;
import java.util.Optional;

/**
 * A snapshot of one lock, semaphore or latch, as returned by {@link LockClient#list}.
 *
 * @param name the name as the application gave it
 * @param kind the kind of primitive
 * @param capacity how many units it has, as in {@link LockView#capacity}
 * @param holder the oldest holder; empty if there is none
 * @param holders how many hold it
 * @param waiting how many wait; together with the holders counted up to {@link #COUNTED_MAX}
 */
public record LockSummary(
    String name, LockKind kind, long capacity, Optional<Holder> holder, int holders, int waiting) {

  /** The highest number of holders and waiters that are counted. */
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
   * Whether there may be more holders or waiters than were counted.
   *
   * @return true if the numbers are lower bounds
   */
  public boolean more() {
    return holders + waiting >= COUNTED_MAX;
  }
}
