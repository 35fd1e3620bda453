package dev.holdfast.store.support;

/**
 * Sees a client's lock calls on the caller's own thread, unlike a listener, so that an integration
 * can relate them to that thread's transaction. Its methods must neither block nor throw.
 */
public interface CallerObserver {
  /** A client, which has at most one observer. */
  interface Source {
    void setCallerObserver(CallerObserver observer);
  }

  /** Called when a lock is requested or released. Returns whether to report a release now. */
  boolean observeThread();

  /** The thread frees an exclusive lock: it ends the lease, and no minimum hold time remains. */
  void onRelease(long acquiredNanos, boolean byUnlock);
}
