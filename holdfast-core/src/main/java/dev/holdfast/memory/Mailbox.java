package dev.holdfast.memory;

import dev.holdfast.spi.Scheduler;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Delivers the responses and events of a {@link MemorySpace} (the in-memory "server") to one
 * client, in FIFO order. It is the in-memory equivalent of a connection.
 *
 * <p>Each message is delivered by a task on the client's scheduler, never by the sender, which
 * holds the space's mutex. Every task takes the oldest message, so the order holds even if the
 * scheduler reorders tasks that are due at the same time.
 */
final class Mailbox {

  private final Scheduler scheduler;
  private final Queue<Runnable> messages = new ConcurrentLinkedQueue<>();

  Mailbox(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  void post(Runnable message) {
    messages.add(message);
    scheduler.schedule(this::deliverOne, 0);
  }

  private void deliverOne() {
    Runnable message = messages.poll();
    if (message != null) {
      message.run();
    }
  }
}
