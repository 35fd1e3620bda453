package dev.holdfast.engine.flow;

import dev.holdfast.ClientOverloadedException;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts a client's pending acquisitions and latch calls against its limit. Thread-safe. */
public final class Backlog {

  private static final int HEAP_BYTES_PER_CALL = 8 * 1024;

  private final int max;
  private final String store;
  private final AtomicInteger size = new AtomicInteger();

  public Backlog(int max, String store) {
    this.max = max;
    this.store = store;
  }

  /** The default limit, which is sized to leave most of the heap to the application. */
  public static int defaultMax() {
    long heapBytes = Runtime.getRuntime().maxMemory();
    return (int) Math.min(Integer.MAX_VALUE / 2, heapBytes / HEAP_BYTES_PER_CALL);
  }

  /**
   * Counts one more pending call, for which {@link #remove} must be called exactly once. Returns
   * false if the backlog is full.
   */
  public boolean tryAdd() {
    int before;
    do {
      before = size.get();
    } while (before < max && !size.compareAndSet(before, before + 1));
    return before < max;
  }

  /**
   * Wraps a completed call's callback, so that the call counts as pending until the callback
   * starts. Otherwise a slow executor would let callers add work without limit.
   */
  public Runnable countUntilStarted(Runnable delivery) {
    size.incrementAndGet();
    return () -> {
      remove();
      delivery.run();
    };
  }

  public void remove() {
    size.decrementAndGet();
  }

  /** The exception for a call whose wait ended before it was sent. */
  public ClientOverloadedException timeoutFailure(String name) {
    return new ClientOverloadedException(
        "The lock client is overloaded: the store responds, but the wait ended behind earlier"
            + " calls. Nothing was sent. Retry later, wait longer, or start fewer calls at once.",
        name,
        store,
        null);
  }

  /** The exception for a call that was rejected because the backlog is full. */
  public ClientOverloadedException fullFailure(String name) {
    return new ClientOverloadedException(
        "The lock client is overloaded: its backlog has reached the limit of "
            + max
            + " pending calls. Nothing was sent. Retry later, start fewer calls at once, or raise"
            + " maxBacklog.",
        name,
        store,
        null);
  }
}
