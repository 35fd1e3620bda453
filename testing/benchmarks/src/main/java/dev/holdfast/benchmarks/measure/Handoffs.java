package dev.holdfast.benchmarks.measure;

import java.util.ArrayList;
import java.util.List;

/**
 * How long the lock was on its way from one process to another.
 *
 * <p>The holds of all threads are put into one order; wherever the next hold belongs to another
 * process, the lock has travelled. Should two holds overlap, the lock did not do its work, and that
 * is counted too.
 */
public final class Handoffs {

  private final Histogram fromBegin = new Histogram();
  private final Histogram fromEnd = new Histogram();
  private long overlaps;

  /**
   * Adds the holds of one slice.
   *
   * @param processes per process, per thread
   */
  public void add(List<List<HoldLog>> processes) {
    List<Cursor> cursors = new ArrayList<>();
    for (int process = 0; process < processes.size(); process++) {
      for (HoldLog holds : processes.get(process)) {
        if (holds.size() > 0) {
          cursors.add(new Cursor(process, holds));
        }
      }
    }
    Cursor previous = null;
    int previousIndex = 0;
    while (!cursors.isEmpty()) {
      Cursor next = earliest(cursors);
      if (previous != null) {
        count(previous, previousIndex, next);
      }
      previous = next;
      previousIndex = next.index++;
      if (next.index == next.holds.size()) {
        cursors.remove(next);
      }
    }
  }

  /**
   * Adds all that another one has found.
   *
   * @param other unchanged
   */
  public void add(Handoffs other) {
    fromBegin.add(other.fromBegin);
    fromEnd.add(other.fromEnd);
    overlaps += other.overlaps;
  }

  private void count(Cursor previous, int previousIndex, Cursor next) {
    long begin = previous.holds.releaseBegin(previousIndex);
    long acquired = next.acquired();
    if (acquired - begin < 0) {
      overlaps++;
    }
    if (previous.process != next.process) {
      fromBegin.add(acquired - begin);
      fromEnd.add(acquired - previous.holds.releaseEnd(previousIndex));
    }
  }

  private static Cursor earliest(List<Cursor> cursors) {
    Cursor earliest = cursors.get(0);
    for (Cursor cursor : cursors) {
      if (cursor.acquired() - earliest.acquired() < 0) {
        earliest = cursor;
      }
    }
    return earliest;
  }

  /**
   * Times from the beginning of a release in one process to the entry in another.
   *
   * @return the durations
   */
  public Histogram fromReleaseBegin() {
    return fromBegin;
  }

  /**
   * Times from the end of a release in one process to the entry in another. A lock that is handed
   * on may have been entered before the one who releases knows of it; that counts as 0.
   *
   * @return the durations
   */
  public Histogram fromReleaseEnd() {
    return fromEnd;
  }

  /**
   * How often somebody entered before the holder before had begun to release.
   *
   * @return 0 for a lock that excludes
   */
  public long overlaps() {
    return overlaps;
  }

  /** The next hold of one thread. */
  private static final class Cursor {

    private final int process;
    private final HoldLog holds;
    private int index;

    Cursor(int process, HoldLog holds) {
      this.process = process;
      this.holds = holds;
    }

    long acquired() {
      return holds.acquired(index);
    }
  }
}
