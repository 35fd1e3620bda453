package dev.holdfast.engine.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Bounds how many holds are kept for an unlock that may never come: lost ones, and those whose
 * release has no answer. A thread that locks many names with a lease time and unlocks none would
 * otherwise fill the heap.
 *
 * <p>Up to {@link #KEPT_MAX} nothing is forgotten. Beyond that the holds of threads that have ended
 * are, since nobody can unlock them, and each thread that adds one more than {@link
 * #KEPT_PER_THREAD} loses its own oldest, whose unlock then says "not held" instead of "lost". So
 * no thread forgets for the sake of others, however many are lost at once.
 */
public final class LostHolds {

  public static final int KEPT_MAX = 1024;
  static final int KEPT_PER_THREAD = 64;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex; the oldest first. By identity, as threads own locks.
  private final IdentityHashMap<Thread, ArrayDeque<ThreadHold>> holds = new IdentityHashMap<>();
  // Guarded by mutex: holds of all threads.
  private int size;
  // Guarded by mutex: the size beyond which threads that have ended are looked for. Doubles what
  // was left the last time, so that looking costs little for each hold.
  private int sweepAtSize = KEPT_MAX;

  /** Keeps a hold until it is removed or forgotten. */
  public void add(ThreadHold hold) {
    List<ThreadHold> evicted = new ArrayList<>();
    mutex.lock();
    try {
      ArrayDeque<ThreadHold> threadHolds =
          holds.computeIfAbsent(hold.owner(), thread -> new ArrayDeque<>(4));
      if (threadHolds.contains(hold)) {
        return;
      }
      threadHolds.addLast(hold);
      size++;
      if (size > sweepAtSize) {
        evictTerminatedThreads(evicted);
        sweepAtSize = Math.max(KEPT_MAX, 2 * size);
      }
      if (size > KEPT_MAX && threadHolds.size() > KEPT_PER_THREAD) {
        evicted.add(threadHolds.removeFirst());
        size--;
      }
    } finally {
      mutex.unlock();
    }
    for (ThreadHold old : evicted) {
      old.lease().queue().forget(old);
    }
    if (!hold.lease().queue().containsHold(hold)) {
      // Its thread has unlocked it between the loss and this call.
      remove(hold);
    }
  }

  private void evictTerminatedThreads(List<ThreadHold> evicted) {
    Iterator<ArrayDeque<ThreadHold>> threads = holds.values().iterator();
    while (threads.hasNext()) {
      ArrayDeque<ThreadHold> threadHolds = threads.next();
      if (!threadHolds.getFirst().owner().isAlive()) {
        threads.remove();
        evicted.addAll(threadHolds);
        size -= threadHolds.size();
        threadHolds.clear();
      }
    }
  }

  /** The hold was unlocked, or is not kept for another reason. */
  public void remove(ThreadHold hold) {
    mutex.lock();
    try {
      @Nullable ArrayDeque<ThreadHold> threadHolds = holds.get(hold.owner());
      if (threadHolds != null && threadHolds.removeLastOccurrence(hold)) {
        size--;
        if (threadHolds.isEmpty()) {
          holds.remove(hold.owner());
        }
      }
    } finally {
      mutex.unlock();
    }
  }
}
