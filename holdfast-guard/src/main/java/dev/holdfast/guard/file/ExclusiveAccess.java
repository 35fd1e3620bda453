package dev.holdfast.guard.file;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;

/**
 * The right to be alone at a file, among the threads of this JVM and all processes.
 *
 * <p>The system's lock belongs to the process, so threads are told apart here, before it is asked;
 * and it is gone when any handle of the lock file is closed, so there is one at a time. The lock
 * file itself is never replaced or deleted: two processes could then each lock their own.
 *
 * <p>This class may be loaded more than once in a JVM, by web applications say. They share no
 * fields, but interned strings: the monitor of one is held for as long as the lock file is open.
 * Only threads of different applications wait for it, and can't be interrupted there; all others
 * wait at the set before.
 */
final class ExclusiveAccess {

  /** Lock files that a thread of this class loader is at. Guarded by itself. */
  private static final Set<Path> LOCKED_FILES = new HashSet<>();

  private ExclusiveAccess() {}

  /** What is done alone. */
  @FunctionalInterface
  interface Work<T> {
    T run() throws IOException;
  }

  /** Waits until it is alone, and works. */
  static <T> T runLocked(Path lock, Work<T> work) throws IOException {
    acquireInProcess(lock);
    try {
      synchronized (("dev.holdfast.guard.file:" + lock).intern()) {
        // Unlocked when the channel is closed, or by the system when the process dies.
        try (FileChannel channel =
                FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileLock held = channel.lock()) {
          return work.run();
        }
      }
    } finally {
      releaseInProcess(lock);
    }
  }

  private static void acquireInProcess(Path lock) throws InterruptedIOException {
    synchronized (LOCKED_FILES) {
      while (!LOCKED_FILES.add(lock)) {
        try {
          LOCKED_FILES.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException("Interrupted while waiting for " + lock);
        }
      }
    }
  }

  private static void releaseInProcess(Path lock) {
    synchronized (LOCKED_FILES) {
      LOCKED_FILES.remove(lock);
      LOCKED_FILES.notifyAll();
    }
  }
}
