package dev.holdfast.engine;

import java.util.Arrays;

/** A client's JVM shutdown hook, and queries about the state of the JVM's exit. */
final class ShutdownHook {

  private final Thread thread;

  private ShutdownHook(Thread thread) {
    this.thread = thread;
  }

  static ShutdownHook install(Runnable close) {
    Thread thread = new Thread(close, "holdfast-exit");
    try {
      Runtime.getRuntime().addShutdownHook(thread);
    } catch (IllegalStateException exiting) {
      // The JVM is already exiting, so no hook can be added. The client's creator must close it, or
      // its session expires.
    }
    return new ShutdownHook(thread);
  }

  void remove() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException exiting) {
      // The hook itself is closing the client, or is about to find it closed.
    }
  }

  /** Whether shutdown hooks have been started. */
  static boolean jvmExiting() {
    try {
      // The JDK has no query for this. Removing a thread that is not a hook has no effect.
      Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException exiting) {
      return true;
    }
  }

  /** Whether a thread is inside {@link System#exit}, which never returns. */
  static boolean calledExit(Thread thread) {
    return hasShutdownFrame(thread.getStackTrace(), "exit");
  }

  /** Whether the JVM exits because its last non-daemon thread has ended. */
  static boolean programEnded() {
    return jvmExiting()
        && Thread.getAllStackTraces().values().stream()
            .anyMatch(stack -> hasShutdownFrame(stack, "shutdown"));
  }

  private static boolean hasShutdownFrame(StackTraceElement[] stack, String method) {
    return Arrays.stream(stack)
        .anyMatch(frame ->
            frame.getClassName().equals("java.lang.Shutdown")
                && frame.getMethodName().equals(method));
  }
}
