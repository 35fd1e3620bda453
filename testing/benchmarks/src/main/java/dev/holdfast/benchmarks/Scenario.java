package dev.holdfast.benchmarks;

import dev.holdfast.benchmarks.contestant.Primitive;
import java.time.Duration;

/** The workload of a case, independent of the store. */
public sealed interface Scenario {

  /** A short description for tables. */
  String title();

  /**
   * Threads acquire and release in a loop.
   *
   * @param threads the number of threads per JVM
   * @param pauseMillis the time between a release and the thread's next acquire
   * @param delay the time added to each round trip, unless the command line sets another
   */
  record Cycles(
      Primitive primitive,
      int jvms,
      int threads,
      NameStrategy nameStrategy,
      int holdMillis,
      int pauseMillis,
      Duration delay)
      implements Scenario {

    /** Leaves the CPUs mostly idle, so that handoff latency does not include waiting for a CPU. */
    public static final Cycles LOW_LOAD =
        sharedKey(4, 2).withHoldAndPause(/* holdMillis= */ 1, /* pauseMillis= */ 2);

    /** Each thread of one JVM has its own lock. */
    public static Cycles keyPerThread(int threads) {
      return of(1, threads, NameStrategy.PER_THREAD);
    }

    static Cycles keyPerCycle(int threads) {
      return of(1, threads, NameStrategy.PER_CYCLE);
    }

    static Cycles randomSharedKeys(int threads) {
      return of(1, threads, NameStrategy.RANDOM_SHARED);
    }

    static Cycles sharedKey(int jvms, int threads) {
      return of(jvms, threads, NameStrategy.SINGLE_SHARED);
    }

    private static Cycles of(int jvms, int threads, NameStrategy nameStrategy) {
      return new Cycles(Primitive.LOCK, jvms, threads, nameStrategy, 0, 0, Duration.ZERO);
    }

    Cycles withPrimitive(Primitive other) {
      return new Cycles(other, jvms, threads, nameStrategy, holdMillis, pauseMillis, delay);
    }

    Cycles withHoldAndPause(int holdMillis, int pauseMillis) {
      return new Cycles(primitive, jvms, threads, nameStrategy, holdMillis, pauseMillis, delay);
    }

    /** Adds 1 ms to each round trip, as between the zones of a cloud region. */
    Cycles delayed() {
      return new Cycles(
          primitive, jvms, threads, nameStrategy, holdMillis, pauseMillis, Duration.ofMillis(1));
    }

    /** Whether the lock moves between processes. */
    public boolean hasHandoffs() {
      return jvms > 1;
    }

    @Override
    public String title() {
      String each = threads == 1 ? "1 thread" : threads + " threads";
      String clients = jvms == 1 ? each : jvms + " JVMs" + (threads == 1 ? "" : " of " + each);
      String held = holdMillis > 0 ? ", held " + holdMillis + " ms" : "";
      return nameStrategy.title(primitive.title()) + ", " + clients + held;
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
