package dev.holdfast.store.support;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Tells a store that batches its calls that the current thread is about to start more of them.
 * Otherwise an idle network thread sends each call before the next one arrives. A burst is confined
 * to its thread.
 */
public final class CallBurst {

  private static final ScopedValue<Set<Runnable>> FLUSHES = ScopedValue.newInstance();

  private CallBurst() {}

  /** Runs a task that starts calls. It must not block, because they may be sent only at its end. */
  public static void run(Runnable task) {
    Set<Runnable> flushes = new LinkedHashSet<>();
    try {
      ScopedValue.where(FLUSHES, flushes).run(task);
    } finally {
      flushes.forEach(Runnable::run);
    }
  }

  /**
   * Runs an action that sends queued calls: once at the end of this thread's burst, or now if there
   * is none. The action must not throw.
   */
  public static void flush(Runnable action) {
    if (FLUSHES.isBound()) {
      FLUSHES.get().add(action);
    } else {
      action.run();
    }
  }
}
