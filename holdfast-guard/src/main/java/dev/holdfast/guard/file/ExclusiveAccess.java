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
 * Mutual exclusion on a file, among the threads of this JVM and across processes.
 *
 * <p>The operating system's file lock belongs to the whole process, so this class serializes
 * threads before it requests the file lock. Closing any handle of the lock file releases the file
 * lock, so only one handle is open at a time. The lock file is never replaced or deleted, because
 * two processes could then lock different files.
 *
 * <p>This class may be loaded more than once in a JVM, for example by several web applications. The
 * copies share no static fields but do share interned strings, so they exclude each other by
 * synchronizing on an interned string while the lock file is open. Waiting for that monitor is not
 * interruptible, but only threads from different class loaders contend for it. Threads of the same
 * class loader first wait, interruptibly, on {@code LOCKED_FILES}.
 */
final class ExclusiveAccess {

  /** Lock files in use by a thread of this class loader. Guarded by itself. */
  private static final Set<Path> LOCKED_FILES = new HashSet<>();

  private ExclusiveAccess() {}

  /** An action that runs under the lock. */
  @FunctionalInterface
  interface Work<T> {
    T run() throws IOException;
  }

  /** Waits for exclusive access, then runs the action. */
  static <T> T runLocked(Path lockFile, Work<T> work) throws IOException {
    acquireInClassLoader(lockFile);
    try {
      synchronized (("dev.holdfast.guard.file:" + lockFile).intern()) {
        // Unlocked when the channel is closed, or by the operating system when the process dies.
        try (FileChannel channel =
                FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileLock fileLock = channel.lock()) {
          return work.run();
        }
      }
    } finally {
      releaseInClassLoader(lockFile);
    }
  }

  private static void acquireInClassLoader(Path lockFile) throws InterruptedIOException {
    synchronized (LOCKED_FILES) {
      while (!LOCKED_FILES.add(lockFile)) {
        try {
          LOCKED_FILES.wait();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException("Interrupted while waiting for " + lockFile);
        }
      }
    }
  }

  private static void releaseInClassLoader(Path lockFile) {
    synchronized (LOCKED_FILES) {
      LOCKED_FILES.remove(lockFile);
      LOCKED_FILES.notifyAll();
    }
  }
}
