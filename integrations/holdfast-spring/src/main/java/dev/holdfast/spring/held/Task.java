package dev.holdfast.spring.held;

import dev.holdfast.spring.support.WebRequests;
import org.jspecify.annotations.Nullable;

/** Identifies the unit of work that a thread is running. */
final class Task {
  private Task() {}

  /** The thread's web request, if any. Its end ends the fences of its holds. */
  static @Nullable Object current() {
    Object request = WebRequests.current();
    if (request != null) {
      // Tasks on other threads may share the request. Their holds are not this thread's.
      WebRequests.atEnd(request, Task.class.getName(), () -> end(request));
    }
    return request;
  }

  private static void end(Object task) {
    new LostHolds(ThreadLocks.current()).endTask(task);
  }
}
