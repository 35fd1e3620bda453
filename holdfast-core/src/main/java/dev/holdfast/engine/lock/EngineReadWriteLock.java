package dev.holdfast.engine.lock;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;

/** The read and write views of one lock. Immutable. */
public final class EngineReadWriteLock implements DistributedReadWriteLock {

  private final EngineLock readLock;
  private final EngineLock writeLock;

  public EngineReadWriteLock(EngineLock readLock, EngineLock writeLock) {
    this.readLock = readLock;
    this.writeLock = writeLock;
  }

  @Override
  public String name() {
    return writeLock.name();
  }

  @Override
  public DistributedLock readLock() {
    return readLock;
  }

  @Override
  public DistributedLock writeLock() {
    return writeLock;
  }

  @Override
  public String toString() {
    return "DistributedReadWriteLock[" + readLock + ", " + writeLock + "]";
  }
}
