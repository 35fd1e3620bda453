package dev.holdfast.engine.safety;

import dev.holdfast.spi.Scheduler;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Delivers the in-memory store's messages on the calling thread, so that a test needs no second
 * thread for blocking calls.
 */
final class InlineDelivery implements Scheduler {

  private final Queue<Runnable> messages = new ArrayDeque<>();
  private boolean delivering;

  @Override
  public Timer schedule(Runnable message, long delayNanos) {
    messages.add(message);
    return () -> messages.remove(message);
  }

  void deliverAll() {
    // A store's events must not overlap.
    if (delivering) {
      return;
    }
    delivering = true;
    try {
      while (!messages.isEmpty()) {
        messages.remove().run();
      }
    } finally {
      delivering = false;
    }
  }
}
