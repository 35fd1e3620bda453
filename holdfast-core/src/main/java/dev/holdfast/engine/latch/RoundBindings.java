package dev.holdfast.engine.latch;

import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Decides which round a wait on one latch object applies to. A started round binds the whole
 * object, because the starter may hand its wait to any thread. A thread that another round refuses
 * gets that round instead. Decision 0024 explains why no other refusal is remembered.
 *
 * <p>Guarded by its monitor. Nothing blocks while the monitor is held.
 */
final class RoundBindings {

  /** Stands for whichever round is open when the store responds. */
  static final long OPEN_ROUND = 0;

  /** One wait. If it is asynchronous, another thread reports its end. */
  record Choice(long round, Thread thread) {}

  /** These take precedence over {@link #startedRound}. At most one per reachable thread. */
  private final Map<Thread, Long> threads = new WeakHashMap<>();

  private long startedRound = OPEN_ROUND;
  private WeakReference<Thread> starter = new WeakReference<>(null);

  /** The calling thread has started a round. */
  synchronized void onStarted(long round) {
    threads.clear();
    startedRound = round;
    starter = new WeakReference<>(Thread.currentThread());
  }

  /** A round has prevented the calling thread from starting one. */
  synchronized void onRefused(long round) {
    Choice current = choose();
    if (current.round() != OPEN_ROUND && current.round() != round) {
      threads.put(current.thread(), round);
      if (starter.refersTo(current.thread())) {
        startedRound = OPEN_ROUND;
      }
    }
  }

  /** Chooses the round for a wait that the calling thread begins. */
  synchronized Choice choose() {
    Thread thread = Thread.currentThread();
    return new Choice(threads.getOrDefault(thread, startedRound), thread);
  }

  /** A wait has succeeded, so the next one applies to whichever round is open then. */
  synchronized void onEnded(Choice wait) {
    boolean wasBound = threads.remove(wait.thread(), wait.round());
    long started = startedRound;
    if (wasBound || wait.round() == started) {
      clear();
      Thread thread = starter.get();
      if (started != OPEN_ROUND && wait.round() != started && thread != null) {
        // The result of the starter's own round is still unknown.
        threads.put(thread, started);
      }
    }
  }

  synchronized void clear() {
    threads.clear();
    startedRound = OPEN_ROUND;
  }
}
