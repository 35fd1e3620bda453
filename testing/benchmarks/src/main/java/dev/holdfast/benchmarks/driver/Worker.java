package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.contestant.BenchLock;
import dev.holdfast.benchmarks.measure.Histograms;
import dev.holdfast.benchmarks.measure.HoldLog;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Acquires and releases a lock in a loop for one measured period (a slice), and times each cycle.
 * Its fields are confined to its thread, and are read only after joining it.
 */
final class Worker implements Runnable {

  /** About that of a service's method in a web request. A library may walk the stack. */
  private static final int STACK_DEPTH = 100;

  private final BenchLock lock;
  private final Workload workload;
  private final long start;
  private final long end;
  private final @Nullable HoldLog holds;

  // The times of the current cycle.
  private long acquired;
  private long releaseBegin;

  final Histogram acquireLatencies = Histograms.create();
  final Histogram releaseLatencies = Histograms.create();
  final Histogram cycleDurations = Histograms.create();
  long lastCycleEndNanos;
  long cpuNanos;
  long allocatedBytes;
  @Nullable Throwable failure;

  Worker(BenchLock lock, Workload workload, long start, long end, @Nullable HoldLog holds) {
    this.lock = lock;
    this.workload = workload;
    this.start = start;
    this.end = end;
    this.holds = holds;
    this.lastCycleEndNanos = start;
  }

  @Nullable HoldLog holds() {
    return holds;
  }

  @Override
  public void run() {
    try {
      pauseUntil(start);
      ThreadUsage before = ThreadUsage.ofCurrentThread();
      runCyclesBelow(STACK_DEPTH);
      awaitLastRelease();
      ThreadUsage after = ThreadUsage.ofCurrentThread();
      cpuNanos = after.cpuNanos() - before.cpuNanos();
      allocatedBytes = after.allocatedBytes() - before.allocatedBytes();
    } catch (Exception | Error e) {
      failure = e;
    }
  }

  private void runCyclesBelow(int frames) throws Exception {
    if (frames > 0) {
      runCyclesBelow(frames - 1);
    } else {
      runCycles();
    }
  }

  /**
   * Runs at least one cycle, even if a busy machine starts the thread after the slice has ended.
   */
  private void runCycles() throws Exception {
    Runnable work = this::whileHeld;
    long begin = System.nanoTime();
    do {
      lock.hold(work);
      long releaseEnd = System.nanoTime();
      acquireLatencies.recordValue(acquired - begin);
      releaseLatencies.recordValue(releaseEnd - releaseBegin);
      cycleDurations.recordValue(releaseEnd - begin);
      if (holds != null) {
        holds.add(acquired, releaseBegin, releaseEnd);
      }
      lastCycleEndNanos = releaseEnd;
      begin = releaseEnd;
      if (workload.pauseNanos() > 0) {
        pauseUntil(releaseEnd + workload.pauseNanos());
        begin = System.nanoTime();
      }
    } while (begin - end < 0);
  }

  private void whileHeld() {
    acquired = System.nanoTime();
    releaseBegin = acquired;
    if (workload.holdNanos() > 0) {
      pauseUntil(acquired + workload.holdNanos());
      releaseBegin = System.nanoTime();
    }
  }

  /**
   * Waits for a pending asynchronous release, so that it counts towards this slice, not the next.
   */
  private void awaitLastRelease() {
    long begin = System.nanoTime();
    if (!lock.awaitRelease() && !workload.nameStrategy().sharesNames()) {
      throw new IllegalStateException("A lock is still held after its release");
    }
    lastCycleEndNanos += System.nanoTime() - begin;
  }

  private static void pauseUntil(long time) {
    for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }
}
