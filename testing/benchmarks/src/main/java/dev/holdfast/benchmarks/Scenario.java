package dev.holdfast.benchmarks;

import dev.holdfast.benchmarks.contestant.Primitive;

/** The workload of a case, independent of the store. */
public sealed interface Scenario {

  /** A short description for tables. */
  String title();

  /**
   * Threads acquire and release in a loop.
   *
   * @param threads the number of threads per JVM
   * @param contended whether all threads use the same lock, rather than one lock each
   * @param pauseMillis the time between a release and the thread's next acquire
   */
  record Cycles(
      Primitive primitive,
      int jvms,
      int threads,
      boolean contended,
      int holdMillis,
      int pauseMillis)
      implements Scenario {

    /** Leaves the CPUs mostly idle, so that handoff latency does not include waiting for a CPU. */
    public static final Cycles LOW_LOAD = sharedKey(4, 2).withDelays(1, 2);

    /** Each thread of one JVM has its own lock. */
    public static Cycles keyPerThread(int threads) {
      return new Cycles(Primitive.LOCK, 1, threads, false, 0, 0);
    }

    static Cycles sharedKey(int jvms, int threads) {
      return new Cycles(Primitive.LOCK, jvms, threads, true, 0, 0);
    }

    Cycles withPrimitive(Primitive other) {
      return new Cycles(other, jvms, threads, contended, holdMillis, pauseMillis);
    }

    Cycles withDelays(int holdMillis, int pauseMillis) {
      return new Cycles(primitive, jvms, threads, contended, holdMillis, pauseMillis);
    }

    /** Whether the lock moves between processes. */
    public boolean hasHandoffs() {
      return jvms > 1;
    }

    @Override
    public String title() {
      String clients = jvms > 1 ? jvms + " JVMs" : threads == 1 ? "1 thread" : threads + " threads";
      String held = holdMillis > 0 ? ", held " + holdMillis + " ms" : "";
      return (contended ? "one " : "own ") + primitive.title() + ", " + clients + held;
    }
  }

  /** One client holds many locks and is then closed. */
  record ManyLocks() implements Scenario {
    @Override
    public String title() {
      return "heap and close() with many held locks";
    }
  }

  /** A holder is killed while another client waits. */
  record Recovery() implements Scenario {
    @Override
    public String title() {
      return "recovery after kill -9";
    }
  }
}
