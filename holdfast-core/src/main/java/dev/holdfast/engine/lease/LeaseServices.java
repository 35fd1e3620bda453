package dev.holdfast.engine.lease;

import dev.holdfast.LockClient;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.RetryLoops;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.CallerObserver;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The client services that locks, semaphores and elections use to acquire and release leases.
 * Thread-safe; no method blocks.
 */
public interface LeaseServices extends SessionServices {

  /** Adds a waiter to the resource's local queue, and returns that queue. */
  LocalQueue addWaiter(ResourceId resource, Waiter waiter);

  /** The resource's local queue; null if this client is not using the resource. */
  @Nullable LocalQueue queue(ResourceId resource);

  MinimumHoldWriter minimumHoldWriter();

  RetryLoops retryLoops();

  @Nullable CallerObserver callerObserver();

  Duration defaultWait();

  /** Whether a caller that releases returns before the store has confirmed it. */
  boolean releasesAsynchronously();

  /** The client as the application sees it. */
  LockClient asLockClient();

  /** Whether a lease was lost because it outlasted the shutdown timeout. */
  boolean abandoned(EngineLease lease);
}
