package dev.holdfast.engine.queue;

import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.locks.ReentrantLock;

/** The client services that a {@link LocalQueue} needs. Thread-safe; no method blocks. */
public interface QueueServices extends SessionServices {

  /** The mutex of a resource's queue. Queues share mutexes, so a thread may hold only one. */
  ReentrantLock mutex(ResourceId resource);

  GrantCache grantCache();

  ExtensionTimer extensionTimer();

  /** Whether a thread is interrupted when it loses a lock that it owns. */
  boolean interruptOnLoss();

  /** Removes an idle queue. A new one is created when the resource is used again. */
  void retire(LocalQueue queue);

  /**
   * Tracks a thread's hold whose lease was lost, or whose release the store has not confirmed,
   * until the thread unlocks it.
   */
  void trackLostHold(ThreadHold hold);

  /** Stops tracking a hold that was unlocked or replaced. */
  void untrackLostHold(ThreadHold hold);
}
