package dev.holdfast.shedlock;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one of a job's two locks ({@link BothLocks}) alive after the other was lost. A dedicated
 * thread extends it until it is unlocked, because {@code KeepAliveLockProvider} stops extending
 * after the first failure, although the job keeps running. Thread-safe.
 */
final class SurvivingLock implements SimpleLock {

  private static final Logger LOGGER = System.getLogger(SurvivingLock.class.getName());

  private final String name;
  private final Duration lockAtMostFor;
  private final long minimumHoldEndNanos;
  private final CountDownLatch unlocked = new CountDownLatch(1);

  /** Guarded by this. Null once the lock is lost or unlocked. */
  private @Nullable SimpleLock lock;

  private SurvivingLock(
      String name, SimpleLock lock, Duration lockAtMostFor, Duration lockAtLeastFor) {
    this.name = name;
    this.lock = lock;
    this.lockAtMostFor = lockAtMostFor;
    this.minimumHoldEndNanos = System.nanoTime() + NANOSECONDS.convert(lockAtLeastFor);
  }

  /** Starts extending a lock periodically. The durations are those of its latest extension. */
  static SimpleLock keepAlive(
      String name, SimpleLock lock, Duration lockAtMostFor, Duration lockAtLeastFor) {
    LOGGER.log(
        Level.WARNING,
        "The job ''{0}'' has lost one of its two locks; the other is kept until it ends",
        name);
    SurvivingLock survivor = new SurvivingLock(name, lock, lockAtMostFor, lockAtLeastFor);
    Thread thread = new Thread(survivor::extendUntilUnlocked, "holdfast-shedlock-keep-alive");
    thread.setDaemon(true);
    thread.start();
    return survivor;
  }

  private void extendUntilUnlocked() {
    try {
      while (!unlocked.await(NANOSECONDS.convert(lockAtMostFor) / 3, NANOSECONDS)) {
        if (!extendOnce()) {
          return;
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean extendOnce() {
    try {
      Duration minimumHold = Duration.ofNanos(Math.max(0, minimumHoldEndNanos - System.nanoTime()));
      lock = lock == null ? null : lock.extend(lockAtMostFor, minimumHold).orElse(null);
    } catch (RuntimeException failure) {
      LOGGER.log(Level.WARNING, "The lock of the job '" + name + "' was not extended", failure);
    }
    return lock != null;
  }

  @Override
  public synchronized void unlock() {
    unlocked.countDown();
    SimpleLock last = lock;
    lock = null;
    if (last != null) {
      last.unlock();
    }
  }
}
