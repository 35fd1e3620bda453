package dev.holdfast.engine.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of ended {@link ThreadHold}s in memory. A hold is kept after its lease is lost,
 * or while its release is unconfirmed, so that a later unlock can report the outcome. That unlock
 * may never come. Without a limit, a thread could fill the heap by locking many names with a lease
 * time and never unlocking.
 *
 * <p>Nothing is evicted up to {@link #KEPT_MAX} holds. Beyond that, the holds of terminated threads
 * are evicted, since they can never be unlocked. A thread that exceeds {@link #KEPT_PER_THREAD}
 * also evicts its own oldest hold, whose unlock then reports "not held" instead of "lost". One
 * thread's losses thus never evict the holds of another live thread.
 */
public final class LostHolds {

  public static final int KEPT_MAX = 1024;
  static final int KEPT_PER_THREAD = 64;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex; oldest first. Keyed by identity, like lock ownership.
  private final IdentityHashMap<Thread, ArrayDeque<ThreadHold>> holds = new IdentityHashMap<>();
  // Guarded by mutex: the number of holds of all threads.
  private int size;
  // Guarded by mutex: the size that triggers a scan for terminated threads. It is twice the size
  // after the last scan, so the amortized cost per hold is constant.
  private int sweepAtSize = KEPT_MAX;

  /** Tracks a hold until it is removed or evicted. */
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
      old.lease().queue().removeEndedHold(old);
    }
    if (!hold.lease().queue().containsHold(hold)) {
      // The owner unlocked the hold between the loss and this call.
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

  /** Stops tracking a hold. */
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
