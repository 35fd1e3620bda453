package dev.holdfast.benchmarks.contestant;

import java.util.concurrent.locks.Lock;

/** Adapts any library's {@link Lock} to {@link BenchLock}. */
record JdkLockAdapter(Lock lock) implements TwoCallLock {

  @Override
  @SuppressWarnings("LockNotBeforeTry") // release() unlocks.
  public void acquire() {
    lock.lock();
  }

  @Override
  public void release() {
    lock.unlock();
  }
}
