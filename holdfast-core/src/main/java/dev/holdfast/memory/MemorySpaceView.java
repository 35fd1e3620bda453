package dev.holdfast.memory;

import dev.holdfast.LockView;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Direct access to an in-memory store, for tests: inspects its contents and injects faults that no
 * client could cause. Keeps the store's state alive until it is closed. Thread-safe.
 */
public final class MemorySpaceView implements AutoCloseable {

  private final MemorySpace space;
  private final AtomicBoolean closed = new AtomicBoolean();

  private MemorySpaceView(MemorySpace space) {
    this.space = space;
  }

  /**
   * Opens a view.
   *
   * @param name the name in {@code memory://name}; empty for {@code memory:}
   * @param time the store's clock, if it has no other user yet
   * @return the view, to be closed
   */
  public static MemorySpaceView open(String name, TimeSource time) {
    return new MemorySpaceView(MemorySpaces.retain(name, time));
  }

  /**
   * Lists the live sessions.
   *
   * @return their ids
   */
  public List<String> sessions() {
    return space.execute(command -> command.model().sessions(command.now()));
  }

  /**
   * Lists the resources that have holders or waiters, and the latches whose count is not zero.
   *
   * @return the resources
   */
  public List<ResourceId> resources() {
    return space.execute(command -> {
      List<ResourceId> all = new ArrayList<>(command.model().locks(command.now()));
      all.addAll(command.model().openLatches());
      return all;
    });
  }

  /**
   * Reads the current state of a resource.
   *
   * @param resource the resource
   * @return its holders and waiters
   */
  public LockView inspect(ResourceId resource) {
    return space.execute(command -> command.model().inspect(command.now(), resource));
  }

  /**
   * Counts the requests that wait for a latch to reach zero.
   *
   * @param latch the latch
   * @return the number of waiting requests
   */
  public int awaiting(ResourceId latch) {
    return space.execute(command -> command.model().subscriberCount(command.now(), latch));
  }

  /**
   * Ends a session as if its TTL had passed. Its client detects this on its next call.
   *
   * @param sessionId the session's id in the store
   */
  public void endSession(String sessionId) {
    space.execute(command -> {
      command.model().close(command.now(), sessionId);
      return sessionId;
    });
  }

  /**
   * Deletes a resource with its holders and waiters, without notifying any client.
   *
   * @param resource the resource
   */
  public void forget(ResourceId resource) {
    space.execute(command -> {
      command.model().forget(resource);
      return resource;
    });
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      MemorySpaces.release(space);
    }
  }
}
