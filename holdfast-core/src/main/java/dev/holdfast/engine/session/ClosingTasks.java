package dev.holdfast.engine.session;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tasks that run once when the client closes, or immediately if it has closed. Thread-safe. */
public final class ClosingTasks {

  // Needs no lock: add() inserts before it reads closed, and run() sets closed before iterating.
  private final Set<Runnable> tasks = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /** Adds a task, which must be short and must not run application code. */
  public void add(Runnable task) {
    tasks.add(task);
    if (closed) {
      runOnce(task);
    }
  }

  public void remove(Runnable task) {
    tasks.remove(task);
  }

  /** Runs all tasks. Called when the client closes. */
  public void run() {
    closed = true;
    tasks.forEach(this::runOnce);
  }

  private void runOnce(Runnable task) {
    if (tasks.remove(task)) {
      task.run();
    }
  }
}
