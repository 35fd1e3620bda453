package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.contestant.BenchLock;
import dev.holdfast.benchmarks.contestant.Contestant;
import dev.holdfast.benchmarks.measure.Histograms;
import dev.holdfast.benchmarks.measure.HoldLog;
import dev.holdfast.benchmarks.measure.ProcessUsage;
import dev.holdfast.benchmarks.measure.SliceResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/**
 * Runs a benchmark workload in slices. A slice is a short period in which one lock library is
 * measured. Each slice uses new threads but the same locks.
 */
final class SliceRunner {

  private static final String WORKER_GROUP = "worker";

  /**
   * The outcome of one slice.
   *
   * @param result the measurements
   * @param holds for each thread, the times at which it held the lock; empty if they were not
   *     logged
   */
  record Outcome(SliceResult result, List<HoldLog> holds) {}

  private final List<BenchLock> locks = new ArrayList<>();
  private final Workload workload;

  SliceRunner(Contestant contestant, Workload workload) {
    this.workload = workload;
    for (int thread = 0; thread < workload.threads(); thread++) {
      locks.add(workload.open(contestant, thread));
    }
  }

  Outcome run(boolean warmUp, long start, long end, boolean logHolds) {
    Workload effective = warmUp ? workload.withoutHoldOrPause() : workload;
    List<Worker> workers = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (BenchLock lock : locks) {
      Worker worker = new Worker(lock, effective, start, end, logHolds ? new HoldLog() : null);
      workers.add(worker);
      threads.add(new Thread(worker, WORKER_GROUP + "-" + threads.size()));
    }
    Map<Long, ThreadUsage> before = ThreadUsage.ofLiveThreads();
    long jitBefore = JitTime.nanos();
    long cpuBefore = ThreadUsage.processCpuNanos();
    threads.forEach(Thread::start);
    threads.forEach(SliceRunner::join);
    long cpu = ThreadUsage.processCpuNanos() - cpuBefore;
    long jit = JitTime.nanos() - jitBefore;
    workers.forEach(SliceRunner::rethrow);
    ProcessUsage usage = usage(cpu, jit, workers, before, ThreadUsage.ofLiveThreads());
    List<HoldLog> holds = workers.stream().map(Worker::holds).filter(Objects::nonNull).toList();
    return new Outcome(result(workers, start, usage), holds);
  }

  private static SliceResult result(List<Worker> workers, long start, ProcessUsage usage) {
    Histogram acquire = Histograms.create();
    Histogram release = Histograms.create();
    Histogram cycle = Histograms.create();
    long lastEnd = start;
    for (Worker worker : workers) {
      acquire.add(worker.acquireLatencies);
      release.add(worker.releaseLatencies);
      cycle.add(worker.cycleDurations);
      if (worker.lastCycleEndNanos - lastEnd > 0) {
        lastEnd = worker.lastCycleEndNanos;
      }
    }
    return new SliceResult(cycle.getTotalCount(), lastEnd - start, acquire, release, cycle, usage);
  }

  private static ProcessUsage usage(
      long cpu,
      long jit,
      List<Worker> workers,
      Map<Long, ThreadUsage> before,
      Map<Long, ThreadUsage> after) {
    Map<String, Long> byGroup = new TreeMap<>();
    long allocated = 0;
    for (Map.Entry<Long, ThreadUsage> entry : after.entrySet()) {
      ThreadUsage now = entry.getValue();
      ThreadUsage earlier = before.getOrDefault(entry.getKey(), new ThreadUsage(now.group(), 0, 0));
      byGroup.merge(now.group(), now.cpuNanos() - earlier.cpuNanos(), Long::sum);
      allocated += now.allocatedBytes() - earlier.allocatedBytes();
    }
    for (Worker worker : workers) {
      byGroup.merge(WORKER_GROUP, worker.cpuNanos, Long::sum);
      allocated += worker.allocatedBytes;
    }
    byGroup.values().removeIf(nanos -> nanos == 0);
    return new ProcessUsage(cpu, byGroup, allocated, jit);
  }

  private static void rethrow(Worker worker) {
    if (worker.failure != null) {
      throw new IllegalStateException("A thread failed", worker.failure);
    }
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted in the middle of a slice", e);
    }
  }
}
