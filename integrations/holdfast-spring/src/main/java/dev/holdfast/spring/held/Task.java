package dev.holdfast.spring.held;

import dev.holdfast.spring.support.WebRequests;
import org.jspecify.annotations.Nullable;

/**
 * A unit of work that Spring runs on a pooled thread, such as a request or a scheduled job. Its end
 * shows that the code which took the remaining holds is gone. Confined to that thread.
 */
public final class Task implements AutoCloseable {
  private static final ThreadLocal<@Nullable Task> CURRENT = new ThreadLocal<>();

  private final @Nullable Task outer = CURRENT.get();

  private Task() {}

  public static Task begin() {
    Task task = new Task();
    CURRENT.set(task);
    return task;
  }

  /** Identifies the thread's task or web request; null if it runs neither. */
  static @Nullable Object current() {
    Task task = CURRENT.get();
    // Tasks on other threads may share a request. Their holds are not in this thread's table.
    return task != null ? task : WebRequests.atEnd(Task.class.getName(), Task::end);
  }

  @Override
  public void close() {
    CURRENT.set(outer);
    end(this);
  }

  private static void end(Object task) {
    new LostHolds(ThreadLocks.current()).endTask(task);
  }
}
