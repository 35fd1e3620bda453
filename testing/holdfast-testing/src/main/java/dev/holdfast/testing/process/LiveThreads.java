package dev.holdfast.testing.process;

import java.util.List;

/** Lists the threads of this JVM. */
public final class LiveThreads {

  private LiveThreads() {}

  /**
   * Returns the names of the live threads, sorted and filtered by a prefix such as {@code
   * holdfast-}.
   */
  public static List<String> named(String prefix) {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith(prefix))
        .sorted()
        .toList();
  }
}
