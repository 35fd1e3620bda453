package dev.holdfast.engine.session;

import java.util.IdentityHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Interrupts threads that have lost a lock. This runs on a pool thread, because {@link
 * Thread#interrupt} can block: it closes the channel that its target is reading, and subclasses can
 * override it.
 *
 * <p>The lock's owner calls {@link #flush} whenever it unlocks or observes a loss, so that no
 * interrupt arrives afterwards. Mutable fields are guarded by the mutex. No other lock is acquired
 * while the mutex is held.
 */
public final class Interrupts {

  private static final class PendingInterrupt {
    boolean requested = true;
    boolean inProgress;
  }

  private final Executor executor;
  private final ReentrantLock mutex = new ReentrantLock();
  private final Condition delivered = mutex.newCondition();

  // By identity, because equals and hashCode of a thread may be application code.
  private final IdentityHashMap<Thread, PendingInterrupt> pending = new IdentityHashMap<>(2);

  // Read without the mutex, so that an ordinary unlock does not take it.
  private volatile boolean anyPending;

  Interrupts(Executor executor) {
    this.executor = executor;
  }

  /**
   * Records that a thread must be interrupted. Called under the lock's queue mutex. The thread
   * needs the same mutex to unlock, so its {@link #flush} cannot miss the request. Requests for one
   * thread are merged, so they occupy at most one pool thread.
   *
   * @return an action that starts the delivery; to be run after that mutex is released
   */
  public Runnable request(Thread owner) {
    mutex.lock();
    try {
      PendingInterrupt earlier = pending.get(owner);
      if (earlier != null) {
        earlier.requested = true;
        return () -> {};
      }
      PendingInterrupt interrupt = new PendingInterrupt();
      pending.put(owner, interrupt);
      anyPending = true;
      return () -> executor.execute(() -> deliver(owner, interrupt));
    } finally {
      mutex.unlock();
    }
  }

  private void deliver(Thread owner, PendingInterrupt interrupt) {
    while (beginDelivery(owner, interrupt)) {
      Callbacks.runLogged(owner::interrupt);
    }
  }

  private boolean beginDelivery(Thread owner, PendingInterrupt interrupt) {
    mutex.lock();
    try {
      interrupt.inProgress = interrupt.requested;
      interrupt.requested = false;
      if (!interrupt.inProgress && pending.get(owner) == interrupt) {
        remove(owner);
        delivered.signalAll();
      }
      return interrupt.inProgress;
    } finally {
      mutex.unlock();
    }
  }

  private void remove(Thread owner) {
    pending.remove(owner);
    anyPending = !pending.isEmpty();
  }

  /**
   * Returns once the calling thread has received its pending interrupt, if any. The thread
   * interrupts itself, unless a pool thread is already delivering the interrupt; in that case it
   * waits, without a timeout, for that delivery to finish.
   */
  public void flush() {
    if (anyPending && claimPending(Thread.currentThread())) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean claimPending(Thread owner) {
    mutex.lock();
    try {
      PendingInterrupt interrupt = pending.get(owner);
      while (interrupt != null && interrupt.inProgress) {
        delivered.awaitUninterruptibly();
        interrupt = pending.get(owner);
      }
      if (interrupt == null) {
        return false;
      }
      interrupt.requested = false;
      remove(owner);
      return true;
    } finally {
      mutex.unlock();
    }
  }
}
