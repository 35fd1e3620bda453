package dev.holdfast.embedded;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Serializes the decision to start a server across all processes of the user.
 *
 * <p>It is an operating system file lock, so it is released however its process ends. A file lock
 * belongs to the whole process, and closing any channel of the file releases it, so an in-JVM lock
 * is acquired first. The file is never deleted, because two processes could then lock different
 * files.
 */
final class StartLock implements AutoCloseable {

  private static final ReentrantLock JVM_LOCK = new ReentrantLock();
  private static final long RETRY_MILLIS = 5;

  private final FileChannel channel;

  private StartLock(FileChannel channel) {
    this.channel = channel;
  }

  /** Waits for the lock, which is held only while a server is being joined or started. */
  static StartLock acquire(Path file, Duration timeout) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    if (!JVM_LOCK.tryLock(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
      throw timeoutException(file, timeout);
    }
    boolean locked = false;
    try {
      FileChannel channel =
          FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        locked = lock(channel, deadlineNanos);
      } finally {
        if (!locked) {
          channel.close();
        }
      }
      if (!locked) {
        throw timeoutException(file, timeout);
      }
      return new StartLock(channel);
    } finally {
      if (!locked) {
        JVM_LOCK.unlock();
      }
    }
  }

  private static boolean lock(FileChannel channel, long deadlineNanos)
      throws IOException, InterruptedException {
    while (true) {
      FileLock lock = channel.tryLock();
      if (lock != null) {
        return true;
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        return false;
      }
      Thread.sleep(RETRY_MILLIS);
    }
  }

  private static EmbeddedRedisException timeoutException(Path file, Duration timeout) {
    return new EmbeddedRedisException(
        "Timed out after "
            + timeout.toSeconds()
            + "s waiting for another process to start the embedded Redis; it holds the lock"
            + " on "
            + file
            + ". If that process is suspended, resume or terminate it.",
        null);
  }

  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      JVM_LOCK.unlock();
    }
  }
}
