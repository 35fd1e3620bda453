package dev.holdfast.spring.partition;

import dev.holdfast.Lease;
import dev.holdfast.Partition;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** The partition as the application's worker sees it. Created on its thread, and thread-safe. */
public final class WorkerPartition implements Partition {

  private final Partition partition;
  private final boolean hasLease;
  private final Thread worker = Thread.currentThread();

  /** Only the worker's thread may ask this, and publishes the answer for the others. */
  private final BooleanSupplier isRejected;

  private volatile boolean rejected;

  private WorkerPartition(Partition partition, boolean hasLease, BooleanSupplier isRejected) {
    this.partition = partition;
    this.hasLease = hasLease;
    this.isRejected = isRejected;
  }

  /**
   * A rejection lasts, even while the lease is held. A worker that catches its exceptions would
   * otherwise keep the partition, and never commit again.
   */
  static Partition fenced(Partition partition, BooleanSupplier isRejected) {
    return new WorkerPartition(partition, /* hasLease= */ true, isRejected);
  }

  /** If Holdfast is disabled. An invented token could pass a real guard. */
  public static Partition withoutLease(Partition partition) {
    return new WorkerPartition(partition, /* hasLease= */ false, () -> false);
  }

  @Override
  public int index() {
    return partition.index();
  }

  @Override
  public int count() {
    return partition.count();
  }

  @Override
  public Lease lease() {
    if (!hasLease) {
      throw new IllegalStateException(partition + " has no lease: Holdfast is disabled");
    }
    return partition.lease();
  }

  @Override
  public boolean isActive() {
    if (Thread.currentThread().equals(worker) && isRejected.getAsBoolean()) {
      rejected = true;
    }
    return !rejected && partition.isActive();
  }

  @Override
  public void sleep(Duration time) throws InterruptedException {
    partition.sleep(isActive() || time.isNegative() ? time : Duration.ZERO);
  }

  @Override
  public String toString() {
    return partition.toString();
  }
}
