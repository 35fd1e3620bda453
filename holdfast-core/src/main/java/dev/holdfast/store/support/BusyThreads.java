package dev.holdfast.store.support;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells from stack traces whether a client is working in its JVM, rather than waiting for a server.
 * Work that the application does at the same time does not count. Has no state.
 */
final class BusyThreads implements SlowStart.Probe {

  /**
   * Parts of the names of threads on which libraries connect: those of ZooKeeper's client, of
   * PostgreSQL's driver under a login timeout, and of HikariCP. They may belong to someone else, so
   * they count only while they load classes.
   */
  private static final List<String> LIBRARY_THREADS =
      List.of(
          "holdfast-zookeeper-connect-",
          "PostgreSQL JDBC driver connection thread",
          "connection adder",
          "connection-adder");

  private static final String CALLBACK_THREADS = "holdfast-callback-";

  private final ClientThreads threads;

  BusyThreads(ClientThreads threads) {
    this.threads = threads;
  }

  @Override
  public boolean isBusy(@Nullable Thread caller) {
    try {
      return isOwnThreadBusy() || (caller != null && isBusyInEngine(caller)) || isLibraryLoading();
    } catch (SecurityException forbidden) {
      return false;
    }
  }

  private boolean isOwnThreadBusy() {
    for (Thread thread : threads.othersAlive()) {
      StackTraceElement[] stack = stackOf(thread);
      // A callback thread computes for the application.
      if (isLoading(stack, stack.length)
          || (isComputing(thread, stack) && !thread.getName().startsWith(CALLBACK_THREADS))) {
        return true;
      }
    }
    return false;
  }

  /** Ignores the application's frames, because it may connect in a static initializer. */
  private static boolean isBusyInEngine(Thread caller) {
    StackTraceElement[] stack = stackOf(caller);
    int depth = stack.length;
    while (depth > 0 && !stack[depth - 1].getClassName().startsWith("dev.holdfast.engine.")) {
      depth--;
    }
    return depth > 0 && (isLoading(stack, depth) || isComputing(caller, stack));
  }

  private static boolean isLibraryLoading() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] all = new Thread[2 * root.activeCount()];
    for (int i = root.enumerate(all) - 1; i >= 0; i--) {
      for (String part : LIBRARY_THREADS) {
        if (all[i].getName().contains(part)) {
          StackTraceElement[] stack = stackOf(all[i]);
          if (isLoading(stack, stack.length)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** Skips a parked thread, because a stack trace briefly stops the JVM. */
  private static StackTraceElement[] stackOf(Thread thread) {
    return thread.getState() == Thread.State.WAITING
        ? new StackTraceElement[0]
        : thread.getStackTrace();
  }

  /** Whether one of the innermost frames loads, initializes or links a class. */
  private static boolean isLoading(StackTraceElement[] stack, int depth) {
    for (int i = 0; i < depth; i++) {
      String method = stack[i].getMethodName();
      if (method.equals("loadClass")
          || method.equals("<clinit>")
          || method.equals("linkCallSite")) {
        return true;
      }
    }
    return false;
  }

  /** A thread that waits for a socket is runnable too, but in a native method outside java.lang. */
  private static boolean isComputing(Thread thread, StackTraceElement[] stack) {
    return stack.length > 0
        && thread.getState() == Thread.State.RUNNABLE
        && (!stack[0].isNativeMethod() || stack[0].getClassName().startsWith("java.lang."));
  }
}
