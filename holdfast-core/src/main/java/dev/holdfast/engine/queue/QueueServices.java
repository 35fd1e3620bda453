package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.locks.ReentrantLock;

/** What the queues of one client need of it. Thread-safe; no method blocks. */
public interface QueueServices extends SessionServices {

  /** The mutex of a resource's queue. Queues share mutexes, so a thread may hold only one. */
  ReentrantLock mutex(ResourceId resource);

  /** How long the store keeps a record that is not refreshed. */
  long recordTtlNanos();

  /** Whether the thread that owns a lost hold is interrupted. */
  boolean interruptOnLoss();

  /** The queue is idle and takes no more callers; another object takes its place when needed. */
  void retire(LocalQueue queue);

  /** A thread's hold was lost, or its release has no answer, and waits for its unlock. */
  void trackLostHold(ThreadHold hold);

  /** A hold that was to be remembered was unlocked, or has made room for another. */
  void untrackLostHold(ThreadHold hold);
}
