package dev.holdfast.engine.latch;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which round a wait on one latch object applies to. A started round binds the object,
 * because the starter may hand its wait to any thread. A refusal binds only the refused thread, so
 * that the starter keeps its round. Decision 0024 explains the cases in which the two conflict.
 *
 * <p>Guarded by its monitor. Nothing blocks while the monitor is held.
 */
final class RoundBindings {

  /** How long a thread stays bound without waiting. A pooled thread goes on to unrelated tasks. */
  static final Duration IDLE_LIMIT = Duration.ofMinutes(1);

  /** Stands for whichever round is open when the store responds. */
  static final long OPEN_ROUND = 0;

  /** The round of one wait, with the bindings that existed when the wait began. */
  record Choice(long round, Thread thread, @Nullable Start start, @Nullable Binding binding) {}

  record Start(long round, WeakReference<Thread> thread) {}

  record Binding(long round, long expiryNanos) {}

  private final LongSupplier nanos;
  // At most one entry for each thread that is still reachable.
  private final Map<Thread, Binding> threads = new WeakHashMap<>();
  // The object's binding; null once a wait has succeeded.
  private @Nullable Start start;
  // Overrides the threads' bindings to earlier rounds. Rounds are compared by number, because
  // concurrent callers can report their results in any order.
  private long lastStartedRound;

  RoundBindings(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** The calling thread has started a round. */
  synchronized void onStarted(long round) {
    start = new Start(round, new WeakReference<>(Thread.currentThread()));
    lastStartedRound = round;
    threads.remove(Thread.currentThread());
  }

  /** A round has prevented the calling thread from starting one. */
  synchronized void onRefused(long round) {
    if (start != null && start.thread().refersTo(Thread.currentThread())) {
      if (start.round() == round) {
        return;
      }
      // The starter itself has gone on to another round.
      start = null;
    }
    threads.put(Thread.currentThread(), newBinding(round));
  }

  synchronized void onDeleted() {
    start = null;
    threads.clear();
  }

  /** Chooses the round for a wait that the calling thread begins. */
  synchronized Choice choose() {
    Thread thread = Thread.currentThread();
    long startedRound = start == null ? OPEN_ROUND : start.round();
    Binding binding = threads.get(thread);
    if (binding == null || binding.round() < lastStartedRound) {
      return new Choice(startedRound, thread, start, null);
    }
    // Even an expired binding keeps its thread from awaiting an older round of this object.
    boolean bound =
        binding.round() == startedRound || binding.expiryNanos() - nanos.getAsLong() > 0;
    return new Choice(bound ? binding.round() : OPEN_ROUND, thread, start, binding);
  }

  /** A wait has succeeded, so the next one applies to whichever round is open then. */
  synchronized void onEnded(Choice wait) {
    if (isStillBound(wait)) {
      threads.remove(wait.thread());
    }
    if (start != null && start.equals(wait.start())) {
      Thread starter = start.thread().get();
      if (wait.binding() != null && starter != null) {
        // A refused thread has waited for itself, so the starter's wait may be still to come.
        threads.put(starter, newBinding(start.round()));
      }
      start = null;
    }
  }

  /** A wait has found its round lost. A refused thread may go on to await the replacement. */
  synchronized void onLost(Choice wait) {
    if (wait.round() != OPEN_ROUND && isStillBound(wait)) {
      threads.put(wait.thread(), new Binding(wait.round(), nanos.getAsLong()));
    }
  }

  /** A wait has timed out or failed without a result, so its caller may repeat it. */
  synchronized void onUndecided(Choice wait) {
    if (wait.round() != OPEN_ROUND && isStillBound(wait)) {
      threads.put(wait.thread(), newBinding(wait.round()));
    }
  }

  /** During an asynchronous wait, another round may have refused the thread. */
  private boolean isStillBound(Choice wait) {
    Binding before = wait.binding();
    Binding now = threads.get(wait.thread());
    return before != null && now != null && now.round() == before.round();
  }

  private Binding newBinding(long round) {
    return new Binding(round, nanos.getAsLong() + IDLE_LIMIT.toNanos());
  }
}
