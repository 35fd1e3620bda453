package dev.holdfast.benchmarks.measure;

import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Measures the latency of lock handoffs between processes.
 *
 * <p>A hold is the interval in which one thread held the lock. The holds of all threads are merged
 * in time order. Consecutive holds in different processes are a handoff. Overlapping holds violate
 * mutual exclusion, and are counted too.
 */
public final class Handoffs {

  private final Histogram fromReleaseBegin = Histograms.create();
  private final Histogram fromReleaseEnd = Histograms.create();
  private long overlaps;

  /**
   * Adds the holds of one slice.
   *
   * @param processes for each process, the logs of its threads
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
        recordTransition(previous, previousIndex, next);
      }
      previous = next;
      previousIndex = next.index++;
      if (next.index == next.holds.size()) {
        cursors.remove(next);
      }
    }
  }

  /** Adds the measurements of another instance. */
  public void add(Handoffs other) {
    fromReleaseBegin.add(other.fromReleaseBegin);
    fromReleaseEnd.add(other.fromReleaseEnd);
    overlaps += other.overlaps;
  }

  private void recordTransition(Cursor previous, int previousIndex, Cursor next) {
    long releaseBegin = previous.holds.releaseBegin(previousIndex);
    long acquired = next.acquired();
    if (acquired - releaseBegin < 0) {
      overlaps++;
    }
    if (previous.process != next.process) {
      fromReleaseBegin.recordValue(Math.max(0, acquired - releaseBegin));
      fromReleaseEnd.recordValue(Math.max(0, acquired - previous.holds.releaseEnd(previousIndex)));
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

  /** The times from the start of a release in one process to the acquisition in another. */
  public Histogram fromReleaseBegin() {
    return fromReleaseBegin;
  }

  /**
   * The times from the end of a release in one process to the acquisition in another. The next
   * holder may acquire before the release call returns, which counts as 0.
   */
  public Histogram fromReleaseEnd() {
    return fromReleaseEnd;
  }

  /** How often a lock was acquired before the previous holder began to release it. Must be 0. */
  public long overlaps() {
    return overlaps;
  }

  /** Points to the next hold of one thread. */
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
