package dev.holdfast.benchmarks.driver;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.HashMap;
import java.util.Map;

/**
 * The resources that a thread has used since it started.
 *
 * @param group the thread's name without numbers, which the threads of one pool share
 * @param cpuNanos CPU time
 * @param allocatedBytes allocated heap
 */
record ThreadUsage(String group, long cpuNanos, long allocatedBytes) {

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final OperatingSystemMXBean SYSTEM =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

  static ThreadUsage ofCurrentThread() {
    return new ThreadUsage(
        groupOf(Thread.currentThread().getName()),
        THREADS.getCurrentThreadCpuTime(),
        THREADS.getThreadAllocatedBytes(Thread.currentThread().threadId()));
  }

  /** The usage of all live Java threads, by thread id. */
  static Map<Long, ThreadUsage> ofLiveThreads() {
    Map<Long, ThreadUsage> usages = new HashMap<>();
    for (ThreadInfo thread : THREADS.getThreadInfo(THREADS.getAllThreadIds())) {
      if (thread != null) {
        long id = thread.getThreadId();
        long cpu = THREADS.getThreadCpuTime(id);
        long allocated = THREADS.getThreadAllocatedBytes(id);
        if (cpu >= 0 && allocated >= 0) {
          usages.put(id, new ThreadUsage(groupOf(thread.getThreadName()), cpu, allocated));
        }
      }
    }
    return usages;
  }

  static long processCpuNanos() {
    return SYSTEM.getProcessCpuTime();
  }

  /**
   * Strips numbers from a thread name, and replaces characters that would break the reply format.
   */
  private static String groupOf(String name) {
    return name.replaceAll("[-_@:]*[0-9]+", "").replaceAll("[\\s=]+", "-");
  }
}
